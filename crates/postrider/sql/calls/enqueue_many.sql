-- Enqueues several jobs.
--
-- Parameters:
--   :jobs  text  a JSON array
--
-- Returns `id result` for each job in order, joined by commas.
select string_agg(e.job_id || ' ' || e.result, ',' order by e.batch_place)
from {schema}.enqueue_many(:jobs::jsonb) e
