-- Records that a plan file created an object.
-- $1 file, $2 section, $3 name in the file, $4 id of an endpoint or watch; other objects are found
-- by name.
-- Index: a_file_has_a_name_once. No row: the file already has an endpoint of this name, or the
-- object is gone or is a retention rule, which names its file itself.
with of_rule as (
  update {schema}.retention_rule r set plan_file = $1 where $2 = 'retention' and r.glob = $3
)
insert into {schema}.applied as a
  (file, section, name, subscription_id, periodic_id, endpoint_id, watch_id)
select $1, $2, $3, m.subscription_id, m.periodic_id, m.endpoint_id, m.watch_id
from (
  select case when $2 in ('subscriptions', 'kinds') then (
      select s.id from {schema}.subscription s where s.name = $3 and s.deleted_at is null
    ) end as subscription_id,
    case when $2 = 'periodic' then (
      select p.id from {schema}.periodic p where p.name = $3) end as periodic_id,
    case when $2 = 'endpoints' then $4 end as endpoint_id,
    case when $2 = 'watches' then $4::integer end as watch_id
) m
where num_nonnulls(m.subscription_id, m.periodic_id, m.endpoint_id, m.watch_id) = 1
on conflict (file, section, name) do update
  set subscription_id = excluded.subscription_id, periodic_id = excluded.periodic_id,
    watch_id = excluded.watch_id, applied_at = excluded.applied_at
  -- Deleting an endpoint also deletes its row here.
  where a.endpoint_id is null
returning a.name
