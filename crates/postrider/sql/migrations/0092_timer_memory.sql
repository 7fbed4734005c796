-- What lets a timer run once for each time; see `timer_rows.sql`.
lock table {schema}.unique_key, {schema}.watch_snapshot, {schema}.session in access exclusive mode;

-- The time of its row for which a timer has set the key's job.
alter table {schema}.unique_key add column timer_time timestamptz;

alter table {schema}.watch_snapshot
  add column forgotten_from timestamptz,
  add column forgotten_until timestamptz,
  add column memory_form jsonb;

-- `since` is now compared with a row's own time. An existing timer has no `memory_form`, so it
-- takes every time that has fallen due since its kind was declared for one that has had its run.
update {schema}.watch_snapshot s
set since = coalesce(s.since, now()) - t.lag,
  forgotten_from = case
    when t.timer -> 'include_past' = 'true' and s.finished_at is not null then '-infinity'
    else least(t.declared_at, t.watched_at) - t.lag end
from (
  select w.id, w.timer, w.watched_at,
    greatest((w.timer ->> 'shift_ms')::bigint, 0) * interval '1 ms' as lag,
    (select min(k.created_at) from {schema}.subscription k where 'timer:' || k.name = w.type)
      as declared_at
  from {schema}.watch w where w.timer is not null) t
where s.watch_id = t.id;

-- The timers as a session's code declares them, which may differ from those that are stored.
alter table {schema}.session add column timers jsonb;
