-- Renews a worker's session, and those of its pulls that hold jobs. One of these that is being
-- settled is skipped, so that the two statements cannot deadlock.
-- $1 worker, $2 lease in microseconds. Indexes: session_pkey, session_live, lease_of_session.
-- No row: the worker's session has ended.
with pulls as (
  select p.id from {schema}.session p
  where p.worker_id = $1 and p.id <> $1 and p.ended_at is null
    and exists (select from {schema}.lease l where l.session_id = p.id)
    and exists (select from {schema}.session w where w.id = $1 and w.ended_at is null)
  for no key update skip locked
), renewed as (
  update {schema}.session s set expires_at = clock_timestamp() + $2 * interval '1 microsecond'
  where s.id = any(array(select id from pulls) || $1) and s.worker_id = $1 and s.ended_at is null
  returning s.id
)
select id from renewed where id = $1
