-- Reads the largest id that a job has been given so far.
--
-- Always one row.
select last_value as id
from {schema}.job_id_seq
