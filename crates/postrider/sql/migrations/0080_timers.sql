-- A timer is a watch that sets jobs; see `functions/timers.sql`. Its `type` is `timer:` and its job
-- kind, which no event type can be. So version 0.2.0 lists and repairs it like any other watch.
alter table {schema}.watch add column timer jsonb,
  add constraint a_timer_has_a_kind check ((timer is not null) = starts_with(type, 'timer:'));
create unique index a_kind_has_one_timer on {schema}.watch (type) where timer is not null;

-- The snapshot of a timer gives no job to a row whose time had passed by then.
alter table {schema}.watch_snapshot add column since timestamptz;
