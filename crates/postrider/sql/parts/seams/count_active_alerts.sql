-- Tells a fleet how many alerts of the area operations are active in a database.
--
-- Gives a subquery of one bigint.
(select count(*) from {schema}.alert a where a.cleared_at is null)
