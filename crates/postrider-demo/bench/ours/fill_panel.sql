-- Simulates a busy instance: :n jobs of 40 subscriptions, and one event per five jobs. A fifth of
-- the jobs are pending, half of those in one subscription. One finished job in 200 was discarded.
insert into {schema}.event_type (type) values ('order.placed') on conflict do nothing;
insert into {schema}.subscription (name, globs, declared_globs, backoff, created_routing_version, queue)
select 'sub' || s, '{order.placed}', '{order.placed}', '{"exponential":{"base_ms":2000,"max_ms":60000}}', 1,
  'queue' || s % 5
from generate_series(1, 40) s;
insert into {schema}.event (seq, occurred_at, id, tenant, type, subject, key, data)
select nextval('{schema}.event_seq'), now(), gen_random_uuid(), '', 'order.placed', 'order:' || n, 'order:' || n, '{"amount": 12}'
from generate_series(1, :n / 5) n;
insert into {schema}.fanout (seq, occurred_at, fanned_out_at, routing_version, subscription_ids, job_ids)
select seq, occurred_at, now(), 1, '{1}', array[seq] from {schema}.event;
insert into {schema}.job_history (id, event_seq, event_occurred_at, finished_at, started_at, created_at,
  subscription_id, attempt, extra_attempts, state, origin, priority, tenant, last_error)
select nextval('{schema}.job_id_seq'), 1 + n % (:n / 5),
  (select occurred_at from {schema}.event limit 1), now(), now(), now(), 1 + n % 39, 1, 0,
  (case when n % 200 = 0 then 'discarded' else 'completed' end)::{schema}.job_state, 'fanout', 2, '',
  case when n % 200 = 0 then 'connection refused' end
from generate_series(1, :n * 4 / 5) n;
insert into {schema}.job (id, event_seq, event_occurred_at, due_at, created_at, subscription_id, origin, priority,
  tenant, attempt, last_error)
select nextval('{schema}.job_id_seq'), 1 + n % (:n / 5),
  (select occurred_at from {schema}.event limit 1), now() + (n % 7 - 5) * interval '1 hour', now(),
  case when n % 2 = 0 then 1 else 1 + n % 39 end, 'fanout', 2, '', n % 3,
  case when n % 3 > 0 then 'timeout after 30 s' end
from generate_series(1, :n / 5) n;
-- A thousand endpoints. The first has :n / 50 deliveries.
insert into {schema}.subscription (name, source, globs, declared_globs, backoff, created_routing_version, queue,
  lane_by, lane_running_max)
values ('webhook.delivery', 'enqueue', '{}', '{}', '{"exponential":{"base_ms":2000,"max_ms":60000}}', 1,
  'webhook', 'key', 1);
insert into {schema}.endpoint (tenant, url, description, globs, format, header_names, permanent_statuses,
  running_max, created_at)
select 'tenant' || e % 100, 'https://example.com/hooks/' || e, 'the shop ' || e, '{order.**}', 'standard', '{}', '{}',
  1, now()
from generate_series(1, 1000) e;
insert into {schema}.job_history (id, event_seq, event_occurred_at, finished_at, started_at, created_at,
  subscription_id, attempt, extra_attempts, state, origin, priority, tenant, key, last_error, output)
select nextval('{schema}.job_id_seq'), e.seq, e.occurred_at, now(), now(), now(), s.id, 1, 0,
  (case when e.seq % 200 = 0 then 'discarded' else 'completed' end)::{schema}.job_state, 'fanout', 2, 'tenant1', '1',
  case when e.seq % 200 = 0 then 'the receiver returned 500' end,
  case when e.seq % 200 > 0 then jsonb_build_object('status', 200, 'took_ms', 12) end
from {schema}.event e, {schema}.subscription s
where s.name = 'webhook.delivery' and e.seq <= :n / 50;
-- A thousand parked keys, each with ten waiting jobs.
update {schema}.subscription set lane_by = 'key', lane_running_max = 1, lane_on_failure = 'park' where name = 'sub40';
insert into {schema}.lane (id, subscription_id, in_order, tenant, key, held, held_reason, held_job_id, held_at,
  held_until)
select {schema}.lane_of(s.id, 'key', '', 'order:' || k), s.id, true, '', 'order:' || k, 'parked',
  'connection refused', 200 * k, now(), 'infinity'
from {schema}.subscription s, generate_series(1, 1000) k where s.name = 'sub40';
insert into {schema}.job (event_seq, event_occurred_at, due_at, created_at, subscription_id, origin, priority, tenant,
  lane_id, place)
select e.seq, e.occurred_at, now(), now(), s.id, 'fanout', 2, '',
  {schema}.lane_of(s.id, 'key', '', 'order:' || (1 + e.seq % 1000)), e.seq
from {schema}.event e, {schema}.subscription s where s.name = 'sub40' and e.seq <= 10000;
insert into {schema}.audit (at, actor, via, action, target)
select now(), 'person' || a % 10, 'panel', 'job.retry', 'job/' || a from generate_series(1, :n / 50) a;
insert into {schema}.subscription_sample (at, subscription_id, minutes, completed, failed, timed, total_us, longest_us)
select date_bin(m * interval '1 minute', now(), 'epoch') - k * m * interval '1 minute', s.id, m, 100, 1, 101, 500000, 9000
from unnest('{90,15,1}'::integer[]) m, generate_series(0, 89) k, {schema}.subscription s;
vacuum analyze {schema}.job;
vacuum analyze {schema}.job_history;
vacuum analyze {schema}.event;
vacuum analyze {schema}.fanout;
analyze {schema}.endpoint;
analyze {schema}.lane;
analyze {schema}.audit;
