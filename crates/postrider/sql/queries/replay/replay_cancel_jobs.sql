-- First half, before `bulk_cancel`: a batch of the unfinished jobs of a cancelled replay.
-- $1 replay, $2 above this job id, $3 maximum jobs, $4 clock shift in microseconds. Index: job_next.
with scanned as materialized (
  select j.id from {schema}.replay r cross join lateral {schema}.replay_backlog(r) j(id)
  where r.id = $1 and r.phase = 'cancelled' and not r.is_backfill and j.id > $2
  order by j.id limit $3
), picked as (
  select id from scanned
), noted as (
  update {schema}.replay_job m set is_cancelled = true
  where m.replay_id + 0 = $1 and m.event_seq = any(array(
    select j.event_seq from {schema}.job j
    where j.id = any(array(select id from picked)) and j.state = 'pending'))
)
