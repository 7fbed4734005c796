-- What a timeline shows of some jobs, newest first.
--
-- Parameters:
--   :job_ids  bigint[]
--
-- Indexes: those of `find_job`, and a_step_is_stored_once. No row for a job that was deleted.
select j.id, j.event_seq, j.tenant, j.key, j.created_at, j.finished_at, j.attempt,
  v.shown, s.name,
  coalesce(nullif(s.sink, 'webhook'), s.custom_sink, s.sink) as sink,
  case when v.shown not in ('scheduled', 'completed') then j.last_error end as error,
  -- The row without a name is the job's record, and no step.
  (select true from {schema}.job_step x where x.job_id = j.id and x.name > '' limit 1) is true
    as has_steps,
  -- A timeline lists a timer's job at the time when it was first set, which may be long before it
  -- runs. So `timer` says when it started, or else when it is due.
  case when j.headers ? 'postrider-timer' then coalesce(
    'started ' || to_char(j.started_at at time zone 'UTC', 'YYYY-MM-DD HH24:MI:SS "UTC"'),
    'due ' || to_char(j.due_at at time zone 'UTC', 'YYYY-MM-DD HH24:MI:SS "UTC"'))
  end as timer
from (select distinct unnest(:job_ids) as id) w
cross join lateral {find_job(id => w.id)} j
cross join lateral (select {shown_state(job => j)} as shown) v
join {schema}.subscription s on s.id = j.subscription_id
order by j.id desc
