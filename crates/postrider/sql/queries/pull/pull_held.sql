-- The jobs that clients hold, with what decides what becomes of them. $1 job ids, $2 their tokens,
-- $3 the sessions under which they are held, $4 the version of the sessions of pulls. Ids and
-- tokens only count up; a session cannot be guessed.
-- Indexes: the primary keys of job, lease and session.
-- A job that is missing was stale, or is held by somebody else.
select j.id, l.token, l.session_id, j.attempt, j.extra_attempts, j.attempts_before, j.lane_id,
  s.lane_on_failure, s.max_attempts, s.backoff, s.timeout_ms
from {schema}.job j
join {schema}.lease l on l.token = j.lease_token
join {schema}.session p on p.id = l.session_id and p.version = $4
join {schema}.subscription s on s.id = j.subscription_id
where j.id = any($1) and (j.id, l.token, l.session_id) in (
  select r.id, r.token, r.session_id from unnest($1, $2, $3) r(id, token, session_id))
