-- Lists what an adoption makes of each part of its table.
--
-- Parameters:
--   :adoption_id  integer
--
-- No row: the table was dropped.
select to_jsonb(p) as part
from {schema}.adoption a, {schema}.adopt_table(a) t, {schema}.adopt_parts(t.relation, a.mapping) p
where a.id = :adoption_id and t.relation is not null
