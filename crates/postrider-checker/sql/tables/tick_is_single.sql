-- Each tick of a schedule has one job at most.
select null::bigint, max(j.id), case when count(*) > 1 then
  format('%s jobs are for the tick %s of schedule %s', count(*), j.tick_at, c.id) end
from (
  select id, subscription_id, tenant, key, tick_at from {schema}.job where tick_at is not null
  union all
  select id, subscription_id, tenant, key, tick_at from {schema}.job_history where id > {after_job} and tick_at is not null) j
join {schema}.subscription s on s.id = j.subscription_id
join {schema}.schedule c on (c.tenant, c.key) = (j.tenant, j.key) and c.kind = any(s.former_names || array[s.name::text collate "default"])
group by c.id, j.tick_at
