-- Creates :n pending jobs spread over :keys keys, and :hot more for a single key of the tenant
-- `hot`. They belong to the ordered subscription `lanes` if :ordered is 1, and otherwise to
-- `loose`.
truncate {schema}.event, {schema}.owed, {schema}.fanout, {schema}.job, {schema}.job_history, {schema}.lease, {schema}.lane, {schema}.lane_call;
insert into {schema}.event (seq, occurred_at, id, tenant, type, subject, key, data)
select nextval('{schema}.event_seq'), clock_timestamp(), gen_random_uuid(),
  case when i > :n then 'hot' else '' end, 'order.placed', 'order:' || i,
  case when i > :n then 'hot' else 'order:' || i % :keys end, '{"a":1}'
from generate_series(1, :n + :hot) i;
insert into {schema}.job (event_seq, event_occurred_at, due_at, created_at, subscription_id, origin, priority, tenant, lane_id, place)
select e.seq, e.occurred_at, clock_timestamp(), clock_timestamp(), s.id, 'fanout', 2, e.tenant,
  {schema}.lane_of(s.id, s.lane_by, e.tenant::text, e.key::text), case when s.lane_by is not null then e.seq end
from {schema}.event e, {schema}.subscription s where s.name = case :ordered when 1 then 'lanes' else 'loose' end order by e.seq;
insert into {schema}.lane_call (subscription_id, lane_id, due_at)
select j.subscription_id, j.lane_id, min(j.due_at) from {schema}.job j where j.lane_id is not null group by 1, 2;
vacuum analyze {schema}.event;
vacuum analyze {schema}.job;
