-- Stores the *lag* of each subscription with a due job: how long its oldest due job has been due.
-- Rows are locked in key order.
--
-- Parameters:
--   :always  boolean  whether to measure even if this minute has its sample
--
-- Indexes: job_next, one probe per subscription and four more if it has jobs;
-- subscription_sample_pkey. No result.
with moment as materialized (
  select t.now, b.at
  from (select {now}) t(now), date_bin('1 minute', t.now, 'epoch') b(at)
  where :always
    or not exists (
      select from {schema}.subscription_sample s where s.subscription_id = 0 and s.at = b.at)
),

-- The lag of each subscription. job_next is sorted by priority before due time, so each priority is
-- probed, from the first that has a job. A subscription without jobs thus costs one probe.
measured as materialized (
  select s.id, m.at, coalesce(extract(epoch from m.now - oldest.due_at) * 1000, 0)::bigint as lag_ms
  from moment m, {schema}.subscription s,
    lateral (
      select min(head.due_at) as due_at
      from (
          select j.priority
          from {schema}.job j
          where j.subscription_id = s.id
          order by j.priority limit 1) highest,
        generate_series(highest.priority, 4) p(priority),
        lateral (
          select j.due_at
          from {schema}.job j
          where j.subscription_id = s.id
            and j.priority = p.priority
            and j.state = 'pending'
            and j.due_at > '-infinity'
            and j.due_at <= m.now
          order by j.due_at, j.id limit 1) head) oldest
  where s.deleted_at is null
)

-- A lag of 0 gets no row. Instead, the row of subscription 0 marks the minute as measured.
insert into {schema}.subscription_sample as s (subscription_id, at, lag_ms)
select 0, m.at, 0
from moment m
union all
select m.id, m.at, m.lag_ms
from measured m
where m.lag_ms > 0
order by 1
on conflict (subscription_id, at, minutes) do update
set lag_ms = greatest(s.lag_ms, excluded.lag_ms)
