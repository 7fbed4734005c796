-- Tells waits about watches: the types that watches record.
--
-- Gives a query with the column `type`.
select x.type from {schema}.watch x
