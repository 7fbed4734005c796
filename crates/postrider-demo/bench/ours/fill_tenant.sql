-- Creates :n pending jobs of the tenant `big` for the subscription `fair`.
truncate {schema}.event, {schema}.owed, {schema}.fanout, {schema}.job, {schema}.job_history, {schema}.lease, {schema}.lane, {schema}.lane_call;
insert into {schema}.event (seq, occurred_at, id, tenant, type, subject, key, data)
select nextval('{schema}.event_seq'), clock_timestamp(), gen_random_uuid(), 'big', 'order.placed', 'order:' || i, 'order:' || i, '{"a":1}'
from generate_series(1, :n) i;
insert into {schema}.job (event_seq, event_occurred_at, due_at, created_at, subscription_id, origin, priority, tenant, lane_id)
select e.seq, e.occurred_at, clock_timestamp(), clock_timestamp(), s.id, 'fanout', 2, e.tenant,
  {schema}.lane_of(s.id, s.lane_by, e.tenant::text, e.key::text)
from {schema}.event e, {schema}.subscription s where s.name = 'fair' order by e.seq;
insert into {schema}.lane_call (subscription_id, lane_id, due_at)
select j.subscription_id, j.lane_id, min(j.due_at) from {schema}.job j group by 1, 2;
vacuum analyze {schema}.event;
vacuum analyze {schema}.job;
