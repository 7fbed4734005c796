-- Reads a job's state and result. Both tables are read in one snapshot, so a job that is moving
-- between them is still found.
--
-- Parameters:
--   :id  bigint  the job
--
-- Indexes: the primary keys of job and job_history.
--
-- No row: the job does not exist or is past its retention.
select j.state::text as state, null::jsonb as output, j.last_error
from {schema}.job j
where j.id = (select {schema}.unfinished_row_of(:id))
union all
select h.state::text, h.output, h.last_error
from {schema}.job_history h
where h.id = (select {schema}.row_of(:id))
