-- Renews the session of a worker that pulls over HTTP. Some of its pulls have sessions of their
-- own, which are renewed too if they have leased jobs. Skips a pull that is being settled, so that
-- this statement cannot deadlock with the settle.
--
-- Parameters:
--   :worker    uuid
--   :lease_us  bigint
--
-- Indexes: session_pkey, session_live, lease_of_session. No row: the worker's session has ended.
with pulls as (
  select p.id
  from {schema}.session p
  where p.worker_id = :worker
    and p.id <> :worker
    and p.ended_at is null
    and exists (select from {schema}.lease l where l.session_id = p.id)
    and exists (select from {schema}.session w where w.id = :worker and w.ended_at is null)
  for no key update skip locked
),

renewed as (
  update {schema}.session s
  set expires_at = clock_timestamp() + :lease_us * interval '1 microsecond'
  where s.id = any(array(select id from pulls) || :worker)
    and s.worker_id = :worker
    and s.ended_at is null
  returning s.id
)

select id from renewed where id = :worker
