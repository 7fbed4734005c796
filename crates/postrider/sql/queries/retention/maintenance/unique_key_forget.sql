-- Deletes the unique keys whose job has left the history. A key stays if it was given a longer
-- lifetime, or if it lists an earlier job that is unfinished.
--
-- The keys that stay are checked again one idempotency window later. Those of timers are many and
-- last long, so they wait up to 30 days more.
--
-- Parameters:
--   :rows_max    bigint
--   :scan_bound  timestamptz  the `bound` that the last chunk returned, or null for the first
--
-- Indexes: unique_key_looked, the primary keys of job and job_history, one probe per key.
--
-- Always one row. The caller runs this again if `looked_at` reaches `:rows_max`. `bound` is the
-- earliest `unique_key.looked_at` in this chunk, so the next scan skips the index entries of
-- earlier chunks.
with due as materialized (
  select u.hash, u.job_id, u.earlier_job_ids, u.kept_until, u.looked_at
  from {schema}.unique_key u
  where u.looked_at >= coalesce(:scan_bound, '-infinity')
    and u.looked_at < (
      select clock_timestamp() + :clock_shift * interval '1 microsecond' - s.idempotency_window
      from {schema}.setting s)
  order by u.looked_at limit :rows_max for update of u skip locked
),

-- Whether each key can be deleted: none of its jobs is unfinished (`j`), its own job is not in the
-- history (`h`), and its `kept_until` has passed or is null.
judged as materialized (
  select d.hash,
    j.id is null
      and h.id is null
      and coalesce(
        d.kept_until < clock_timestamp() + :clock_shift * interval '1 microsecond',
        true) as is_expired
  from due d
  left join lateral (
    select j.id
    from unnest(d.job_id || d.earlier_job_ids) w(id)
    cross join lateral (select j.id from {schema}.job j where j.id = w.id limit 1) j
    limit 1) j on true
  left join lateral (
    select h.id from {schema}.job_history h where h.id = d.job_id limit 1) h on true
),

forgotten as (
  delete from {schema}.unique_key u
  where u.hash = any(array(select hash from judged where is_expired))
),

kept as (
  update {schema}.unique_key u
  set looked_at = clock_timestamp() + :clock_shift * interval '1 microsecond' + case
    when u.timer_time is null then interval '0'
    else greatest(least(u.kept_until - ({now}), interval '30 days'), interval '0')
  end
  where u.hash = any(array(select hash from judged where not is_expired))
)

select count(*) as looked_at, (select min(d.looked_at) from due d) as bound
from judged
