-- Cancels a chunk of the unfinished jobs of a cancelled replay.
--
-- Parameters:
--   :replay_id  bigint
--   :after_id   bigint  the chunk starts after this job
--   :jobs_max   bigint  the size of the chunk
--
-- Index: job_next. Always one row, which `cancel_jobs` describes.
with scanned as materialized (
  select j.id
  from {schema}.replay r
  cross join lateral {schema}.replay_backlog(r) j(id)
  where r.id = :replay_id
    and r.phase = 'cancelled'
    and not r.is_backfill
    and j.id > :after_id
  order by j.id
  limit :jobs_max
),

-- Notes in `replay_job` which jobs are cancelled, so that a later replay of missed events sends
-- their events again. `+ 0` rules out the index on `replay_id`, which looks selective to the
-- planner for a new replay.
noted as (
  update {schema}.replay_job m
  set is_cancelled = true
  where m.replay_id + 0 = :replay_id
    and m.event_seq = any(array(
      select j.event_seq
      from {schema}.job j
      where j.id = any(array(select id from scanned)) and j.state = 'pending'))
),

{cancel_jobs(scanned => scanned)}
