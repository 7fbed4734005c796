-- Ends pulls. Deletes the sessions that have no leased jobs left, except a worker's own session,
-- whose `worker_id` is its own id. If a session still has leased jobs, its share of each queue
-- shrinks to their number. The column `queue_share.places` counts the slots of a share.
--
-- Parameters:
--   :sessions  uuid[]
--
-- Indexes: session_pkey, lease_of_session, job_pkey; queue_share is small.
with shrunk_shares as (
  update {schema}.queue_share h
  set places = least(
    h.places,
    (select c.jobs
     from (
       {count_jobs(
         for_each => (
           select l.token, unnest(l.job_ids) as id
           from {schema}.lease l
           where l.session_id = h.session_id) leased,
         which => j.id = leased.id and j.lease_token = leased.token)}) c))
  where h.session_id = any(:sessions)
    and exists (select from {schema}.lease l where l.session_id = h.session_id)
)

delete from {schema}.session s
where s.id = any(:sessions)
  and s.id is distinct from s.worker_id
  and not exists (select from {schema}.lease l where l.session_id = s.id)
