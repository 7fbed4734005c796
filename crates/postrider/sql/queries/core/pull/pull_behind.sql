-- Finds the jobs that come after some given jobs: those with the same lease and key, and a later
-- event. When a pull client reports that a job is not done, the caller returns these later jobs as
-- unstarted, so that the key keeps its order.
--
-- Parameters:
--   :job_ids  bigint[]  jobs of batched subscriptions with order
--   :tokens   bigint[]  their leases
--
-- Indexes: lease_pkey, job_pkey. No row: no job is behind these.
select ranked.id, ranked.token, ranked.session_id
from (
  -- A job is behind if any earlier job of its lease and key is one of the given ones.
  select leased.id, leased.token, leased.session_id,
    bool_or(leased.id in (select unnest(:job_ids))) over (
      partition by leased.token, leased.key_lane
      order by leased.event_seq, leased.id
      rows between unbounded preceding and 1 preceding) as is_behind
  from (
    -- Each job of the leases, with the lane that stands for its key.
    select l.token, l.session_id, {jobs_in_row(row => j)},
      unnest({key_lanes(row => j)}) as key_lane
    from {schema}.lease l
    cross join lateral (
      select *
      from {schema}.job j
      where j.id = any((select l.job_ids)::bigint[]) and j.lease_token = l.token
      offset 0) j
    where l.token = any(:tokens)) leased) ranked
where ranked.is_behind
