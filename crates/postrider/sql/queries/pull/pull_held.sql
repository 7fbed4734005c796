-- The jobs that pull clients hold, with their retry state. Ids and tokens are sequential, so the
-- unguessable session is the proof of ownership.
-- $1 job ids, $2 tokens, $3 sessions, $4 the `version` of pull sessions.
-- Indexes: the primary keys of job, lease and session. A missing job is stale or held elsewhere.
select j.id, l.token, l.session_id, j.attempt, j.extra_attempts, j.attempts_before, j.lane_id,
  s.lane_on_failure, s.max_attempts, s.backoff, s.timeout_ms,
  j.cancel_requested_at is not null as is_cancelled,
  s.source = 'enqueue' and now() > p.started_at + s.timeout_ms * interval '1 millisecond' as has_timed_out
from {schema}.job j
join {schema}.lease l on l.token = j.lease_token
join {schema}.session p on p.id = l.session_id and p.version = $4
-- The limit keeps the planner from finding the jobs by their subscription.
cross join lateral (select * from {schema}.subscription s where s.id = j.subscription_id limit 1) s
where j.id = any($1) and (j.id, l.token, l.session_id) in (
  select r.id, r.token, r.session_id from unnest($1, $2, $3) r(id, token, session_id))
