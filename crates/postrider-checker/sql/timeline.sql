-- What the tables know about one event and one job: time, table and text.
select (extract(epoch from at) * 1000000)::bigint, source, what from (
  select occurred_at, 'event', format('event %s recorded: %s, id %s', seq, type, id)
  from {schema}.event where seq = {event}
  union all
  select fanned_out_at, 'fanout', format('fanned out to jobs [%s]', array_to_string(job_ids[:20], ', '))
  from {schema}.fanout where seq = {event}
  union all
  select created_at, 'job', format('job %s created', id)
  from {jobs} j where id = {job} and row_id between {job} - 999 and {job}
  union all
  select started_at, 'job', format('attempt %s claimed under lease %s', attempt, lease_token)
  from {jobs} j where id = {job} and row_id between {job} - 999 and {job}
  union all
  (select finished_at, 'job_attempt', format('attempt %s of session %s: %s', attempt, session_id, outcome)
  from {schema}.job_attempt where job_id = {job} order by finished_at desc limit 20)
  union all
  select finished_at, 'job_history', concat('job ', id, ' ', state, ' by session ' || session_id)
  from {history} j where id = {job} and row_id between {job} - 999 and {job}
) t(at, source, what)
where isfinite(at) order by at;
