-- Lists the existing objects that a plan file created, by section and name. `id` identifies an
-- endpoint or a watch.
--
-- Parameters:
--   :file  text
--
-- Index: a_file_has_a_name_once.
select a.section, a.name, coalesce(a.endpoint_id, a.watch_id) as id
from {schema}.applied a
left join {schema}.subscription s on s.id = a.subscription_id
where a.file = :file and s.deleted_at is null
union all
select 'retention', r.glob collate "default", null
from {schema}.retention_rule r
where r.plan_file = :file
union all
select 'sources', s.name collate "default", null
from {schema}.source s
where s.plan_file = :file
order by section, name
