-- Deletes pull sessions that have no leased jobs; their work is recorded in the history. Shrinks
-- the other sessions' queue shares to their leased jobs. A worker's own session stays.
--
-- Parameters:
--   :sessions  uuid[]
--
-- Indexes: session_pkey, lease_of_session, job_pkey; queue_share is small.
with left_over as (
  update {schema}.queue_share h
  set places = least(
    h.places,
    (select coalesce(sum(coalesce(j.batch_size, 1)), 0)
     from {schema}.lease l
     cross join unnest(l.job_ids) u(id)
     cross join lateral (
       select j.lease_token, j.batch_size from {schema}.job j where j.id = u.id limit 1) j
     where l.session_id = h.session_id and j.lease_token = l.token))
  where h.session_id = any(:sessions)
    and exists (select from {schema}.lease l where l.session_id = h.session_id)
)

delete from {schema}.session s
where s.id = any(:sessions)
  and s.id is distinct from s.worker_id
  and not exists (select from {schema}.lease l where l.session_id = s.id)
