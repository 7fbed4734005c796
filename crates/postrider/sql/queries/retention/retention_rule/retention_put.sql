-- Creates or changes a rule, or the default if the glob is `**`. The inbox must outlive the
-- default, so its retention is raised if necessary. The caller holds the routing lock exclusively.
--
-- Parameters:
--   :glob          text
--   :pattern       text    the glob as a regular expression
--   :retention_ms  bigint
--   :rules_max     bigint
--
-- Always one row: 'created', 'updated', 'unchanged', or 'full' if a new rule would exceed
-- `:rules_max`.
with
-- The new retention, and how it compares with the stored one.
change as materialized (
  select new.retention,
    case
      when old.retention = new.retention then 'unchanged'
      when old.retention is not null then 'updated'
      when (select count(*) from {schema}.retention_rule) >= :rules_max then 'full'
      else 'created'
    end as result
  from justify_hours(:retention_ms * interval '1 millisecond') new(retention)
  left join (
    select r.retention
    from {schema}.retention_rule r
    where r.glob = :glob
    union all
    select s.event_retention
    from {schema}.setting s
    where :glob = '**') old on true
),

of_rule as (
  insert into {schema}.retention_rule (glob, pattern, retention)
  select :glob, :pattern, c.retention
  from change c
  where :glob <> '**' and c.result in ('created', 'updated')
  on conflict (glob) do update
  set retention = excluded.retention
),

of_default as (
  update {schema}.setting s
  set event_retention = c.retention,
    inbox_retention = greatest(s.inbox_retention, c.retention + s.discarded_retention)
  from change c
  where :glob = '**' and c.result = 'updated'
)

select result from change
