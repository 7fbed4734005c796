-- Adds the declarations of a fleet's main database that this database lacks, and records that it
-- has joined. Pauses are not copied. The caller holds the routing lock.
--
-- The database does not count as joined while it lacks an endpoint, a source or a watch of a plan
-- file. Those need their secrets and tables, so only `apply` can create them.
--
-- Parameters:
--   :declarations  jsonb  the result of fleet_declarations
--   :name          text   the database's name in the fleet
--
-- Always one row: the new types and subscriptions, and a plan file that must still be applied.
with types as (
  insert into {schema}.event_type (
    type, description, exposure, version, schema, schema_check, broken, texts, rules
  )
  select type, description, exposure, version, schema, schema_check, broken, texts, rules
  from jsonb_populate_recordset(null::{schema}.event_type, :declarations -> 'types')
  on conflict do nothing
  returning type
),

subscriptions as (
  insert into {schema}.subscription (
    globs, declared_globs, created_routing_version, name, tenant, filter, sink, coalesces, queue,
    max_attempts, backoff, timeout_ms, priority, version, source, lane_by, lane_running_max,
    lane_on_failure, lane_rate_jobs, lane_rate_per_ms, settings, custom_sink, batch_max,
    discard_event, cancel_event, is_pipelined, former_names
  )
  select declared_globs, declared_globs,
    (select r.version + 1 from {schema}.routing r),
    name, tenant, filter, sink, coalesces, queue, max_attempts, backoff, timeout_ms, priority,
    version, source, lane_by, lane_running_max, lane_on_failure, lane_rate_jobs, lane_rate_per_ms,
    settings, custom_sink, batch_max, discard_event, cancel_event, is_pipelined, former_names
  from jsonb_populate_recordset(null::{schema}.subscription, :declarations -> 'subscriptions') m
  -- Leaves out a subscription that this database has under another of its names, because each event
  -- would then be delivered twice.
  where not exists (
    select from {schema}.subscription own
    where own.deleted_at is null
      and array_append(own.former_names, own.name) && array_append(m.former_names, m.name)
  )
  on conflict do nothing
  returning id, name
),

periodic as (
  insert into {schema}.periodic (
    name, kind, cron, time_zone, arguments, priority, catch_up, catch_up_max, version, declared_at,
    next_due_at
  )
  select name, kind, cron, time_zone, arguments, priority, catch_up, catch_up_max, version, now(),
    case when next_due_at < now() then now() else next_due_at end
  from jsonb_populate_recordset(null::{schema}.periodic, :declarations -> 'periodic') m
  -- Leaves out the periodic jobs that their app has dropped, and those whose kind has another name
  -- here. A kind that this statement adds shows only in `subscriptions`, and not yet in its table.
  where not :declarations -> 'dropped' ? m.name
    and (
      m.kind in (select s.name from subscriptions s)
      or m.kind in (select s.name from {schema}.subscription s where s.deleted_at is null)
    )
  on conflict do nothing
  returning id, name
),

queues as (
  insert into {schema}.queue (name, running_max)
  select name, running_max
  from jsonb_populate_recordset(null::{schema}.queue, :declarations -> 'queues')
  on conflict do nothing
),

-- Adds retention rules. Of two rules for one glob, the longer retention wins.
retention as (
  insert into {schema}.retention_rule as own
  select *
  from jsonb_populate_recordset(null::{schema}.retention_rule, :declarations -> 'retention')
  on conflict (glob) do update
  set retention = excluded.retention
  where excluded.retention > own.retention
),

-- The default of each setting, as one JSON object. The catalog prints a default as a literal that
-- may have a cast, such as `'7 days'::interval`, so the cast and the quotes are cut off.
defaults as (
  select to_jsonb(
    jsonb_populate_record(
      null::{schema}.setting,
      jsonb_object_agg(a.attname, btrim(split_part(pg_get_expr(d.adbin, d.adrelid), '::', 1), ''''))
    )
  ) as settings
  from {schema}.setting s
  join pg_attrdef d on d.adrelid = s.tableoid
  join pg_attribute a on (a.attrelid, a.attnum) = (d.adrelid, d.adnum)
),

-- Copies each setting that still has its default here. Of two retentions of events, the longer
-- wins.
settings as (
  update {schema}.setting own
  set (
    event_retention, inbox_retention, data_bytes_max, undeclared_types, idempotency_window,
    completed_retention, discarded_retention, alert_owed_max, alert_owed_age_max_s,
    alert_discarded_max, alert_held_max_s, alert_notifications_max_percent, alert_pinned_max,
    installation
  ) = (
    select events.retention,
      -- The inbox must outlive the events and their discarded jobs, and the idempotency window.
      greatest(m.inbox_retention, events.retention + m.discarded_retention, m.idempotency_window),
      m.data_bytes_max, m.undeclared_types, m.idempotency_window, m.completed_retention,
      m.discarded_retention, m.alert_owed_max, m.alert_owed_age_max_s, m.alert_discarded_max,
      m.alert_held_max_s, m.alert_notifications_max_percent, m.alert_pinned_max, m.installation
    -- `m` is this database's row, with the main database's values in place of the defaults.
    from jsonb_populate_record(
      own,
      (
        select jsonb_object_agg(c.key, c.value)
        from jsonb_each(:declarations -> 'setting') c, defaults d
        where to_jsonb(own) -> c.key = d.settings -> c.key
      )
    ) m
    cross join greatest(
      m.event_retention,
      (:declarations #>> '{setting, event_retention}')::interval
    ) events(retention)
  )
),

-- The objects that plan files created in the main database.
planned as (
  select *
  from jsonb_populate_recordset(null::{schema}.applied, :declarations -> 'applied')
),

-- Records the plan file of each subscription and periodic job that was just added.
applied as (
  insert into {schema}.applied (file, section, name, subscription_id, periodic_id)
  select a.file, a.section, a.name, s.id, p.id
  from planned a
  left join subscriptions s on s.name = a.name collate "C" and a.subscription_id is not null
  left join periodic p on p.name = a.name collate "C" and a.periodic_id is not null
  where num_nonnulls(s.id, p.id) = 1
  on conflict do nothing
),

-- The first plan file with an endpoint, a watch or a source that this database lacks, or null.
unapplied as (
  select least(
    (
      select min(a.file)
      from planned a
      where num_nonnulls(a.endpoint_id, a.watch_id) > 0
        and not exists (
          select from {schema}.applied own
          where (own.file, own.section, own.name) = (a.file, a.section, a.name)
        )
    ),
    (
      select min(s.value)
      from jsonb_each_text(:declarations -> 'sources') s
      where not exists (select from {schema}.source own where own.name = s.key)
    )
  ) as file
),

-- Forgets that the database joined under another name.
renamed as (
  delete from {schema}.fleet_join j
  where j.name <> :name
),

joined as (
  insert into {schema}.fleet_join (name, home)
  select :name, {database_home}
  from unapplied u
  where u.file is null
  on conflict do nothing
)

select array(select type from types) as types,
  array(select id from subscriptions) as subscriptions,
  u.file
from unapplied u
