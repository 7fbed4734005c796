-- Records that a plan file created an object.
--
-- Parameters:
--   :file     text
--   :section  text
--   :name     text    the object's name in the file
--   :id       bigint  the id of an endpoint, a watch or a timer; other objects are found by name
--
-- Index: a_file_has_a_name_once. No row: the file already has an endpoint of this name, or the
-- object is gone, or it is a retention rule, which stores the name of its file itself.
with
-- A retention rule has no row in `applied`.
of_rule as (
  update {schema}.retention_rule r
  set plan_file = :file
  where :section = 'retention' and r.glob = :name
)

insert into {schema}.applied as a (
  file, section, name, subscription_id, periodic_id, endpoint_id, watch_id
)
select :file, :section, :name, m.subscription_id, m.periodic_id, m.endpoint_id, m.watch_id
from (
  -- The object's id, in the column for its section.
  select
    case
      when :section in ('subscriptions', 'kinds')
        then (
          select s.id
          from {schema}.subscription s
          where s.name = :name and s.deleted_at is null
        )
    end as subscription_id,
    case
      when :section = 'periodic' then (select p.id from {schema}.periodic p where p.name = :name)
    end as periodic_id,
    case when :section = 'endpoints' then :id end as endpoint_id,
    case when :section in ('watches', 'timers') then :id::integer end as watch_id
) m
where num_nonnulls(m.subscription_id, m.periodic_id, m.endpoint_id, m.watch_id) = 1
on conflict (file, section, name) do update
set subscription_id = excluded.subscription_id,
  periodic_id = excluded.periodic_id,
  watch_id = excluded.watch_id,
  applied_at = excluded.applied_at
-- An endpoint's row is never replaced: deleting the endpoint deletes the row too.
where a.endpoint_id is null
returning a.name
