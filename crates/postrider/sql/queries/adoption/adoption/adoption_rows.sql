-- Lists the first 200 rows that an adoption has set aside.
--
-- Parameters:
--   :adoption_id  integer
--
-- Index: adoption_row_set_aside.
select r.id, r.type, r.subject, r.problem, r.source
from {schema}.adoption_row r
where r.adoption_id = :adoption_id and r.problem is not null
order by r.id limit 200
