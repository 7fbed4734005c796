-- Finds the jobs that were pulled together with some others, and come after one of them in the
-- order of its key.
--
-- Parameters:
--   :job_ids  bigint[]  jobs of batched subscriptions with order
--   :tokens   bigint[]  their leases
--
-- Indexes: lease_pkey, job_pkey. No row: no job is behind these.
select m.id, m.token, m.session_id
from (
  select m.id, m.token, m.session_id,
    bool_or(m.id in (select unnest(:job_ids))) over (
      partition by m.token, m.key_lane
      order by m.event_seq, m.id
      rows between unbounded preceding and 1 preceding) as is_behind
  from (
    select l.token, l.session_id, {jobs_in_row(row => j)},
      unnest({key_lanes(row => j)}) as key_lane
    from {schema}.lease l
    cross join lateral (
      select *
      from {schema}.job j
      where j.id = any((select l.job_ids)::bigint[]) and j.lease_token = l.token
      offset 0) j
    where l.token = any(:tokens)) m) m
where m.is_behind
