-- Answers like `follow_jobs`, but for an operator: it finds deliveries too, and the jobs of all
-- tenants. It gives only the state of each job that has ended.
--
-- Parameters:
--   :requests   text  a JSON array of objects with a `job_id`
--   :announces  text  a boolean: whether to notify the engines that somebody follows jobs
with
-- The requests whose job has ended, or does not exist. `place` is the request's index, from 0.
ended as (
  select r.place - 1 as place, j.state::text as state
  from rows from (jsonb_to_recordset(:requests::jsonb) as (job_id bigint))
    with ordinality r(job_id, place)
  left join lateral {find_job(id => r.job_id)} j on true
  where (j.state::text in ('pending', 'running')) is not true
),

announced as (
  select pg_notify({channel}, 'following')
  where :announces::boolean and pg_notification_queue_usage() < 0.5
)

select json_build_object(
  'answers', coalesce(json_agg(e order by e.place), '[]'),
  'is_cut', false,
  -- PostgreSQL runs `announced` only if the query reads it.
  'announcements', (select count(*) from announced))::text
from ended e
