-- A page of schedules, newest first.
--
-- Parameters:
--   :tenant         text     null for all
--   :kind           text     null for all
--   :key            text     null for all
--   :only_problems  boolean
--   :before         bigint   only the ids below this one, or null
--   :rows_max       bigint
--
-- Indexes: schedule_of_tenant, schedule_with_problem or schedule_pkey, each for one branch.
with chosen as (
  (select c.* from {schema}.schedule c
   where :tenant is not null and c.tenant = :tenant
     and (c.problem is not null or not :only_problems)
     and {is_listed_schedule(schedule => c, kind => :kind, key => :key, before => :before)}
   order by c.id desc limit :rows_max)
  union all
  (select c.* from {schema}.schedule c
   where :tenant is null and :only_problems and c.problem is not null
     and {is_listed_schedule(schedule => c, kind => :kind, key => :key, before => :before)}
   order by c.id desc limit :rows_max)
  union all
  (select c.* from {schema}.schedule c
   where :tenant is null and not :only_problems
     and {is_listed_schedule(schedule => c, kind => :kind, key => :key, before => :before)}
   order by c.id desc limit :rows_max)
)
select c.id, c.tenant, {schema}.current_name(c.kind collate "default") as kind, c.key, c.cron,
  c.time_zone, c.arguments, c.catch_up, c.next_tick_at, c.last_tick_at, c.last_job_id, c.problem
from chosen c
order by c.id desc
