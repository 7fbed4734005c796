-- Lists what becomes of each column, constraint, partition key and policy of an adopted outbox
-- table. `postrider adopt finish` checks this first, because something may be lost once new rows
-- are deleted, such as a column that goes into no event.
--
-- Each `part` is a JSON object with the `kind`, `name`, `fate` and `stops` of one of these; see
-- `functions/adoption/adopt_parts.sql`.
--
-- Parameters:
--   :adoption_id  integer
--
-- No row: the table was dropped.
select to_jsonb(p) as part
from {schema}.adoption a, {schema}.adopt_table(a) t, {schema}.adopt_parts(t.relation, a.mapping) p
where a.id = :adoption_id and t.relation is not null
