-- Ends pulls. Deletes the sessions that have no leased jobs left, except a worker's own session,
-- whose `worker_id` is its own id.
--
-- A session's *share* is the slots that it may use of a queue with a limit, and
-- `queue_share.places` counts them. If a session still has leased jobs, each of its shares shrinks
-- to their number.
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
