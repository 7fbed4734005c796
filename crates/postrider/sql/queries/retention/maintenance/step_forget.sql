-- Deletes the steps whose job has left the history. The others are checked again a day later.
--
-- Parameters:
--   :rows_max    bigint
--   :scan_bound  timestamptz  the `bound` that the last chunk returned, or null for the first
--
-- Indexes: job_step_to_check, the primary keys of job and job_history, one probe per step.
--
-- Always one row. The caller runs this again if `looked_at` reaches `:rows_max`. `bound` is the
-- earliest `check_at` in this chunk, so the next scan skips the index entries of earlier chunks.
with due as materialized (
  select s.ctid as address, s.job_id, s.check_at
  from {schema}.job_step s
  where s.check_at >= coalesce(:scan_bound, '-infinity')
    and s.check_at < {now}
  order by s.check_at limit :rows_max for update skip locked
),

-- Whether each step's job still exists, unfinished or in the history.
judged as materialized (
  select d.address,
    coalesce(
      (select true from {schema}.job j where j.id = d.job_id),
      (select true from {schema}.job_history h where h.id = d.job_id limit 1),
      false) as is_kept
  from due d
),

forgotten as (
  delete from {schema}.job_step s
  where s.ctid = any(array(select address from judged where not is_kept))
),

kept as (
  update {schema}.job_step s
  set check_at = {now} + interval '1 day'
  where s.ctid = any(array(select address from judged where is_kept))
)

select count(*) as looked_at, (select min(d.check_at) from due d) as bound
from judged
