-- Sound batches. Events and jobs have matching numbers, and the items are named `e1` and so on.
-- `mail` has 1 to 3 pending and 4 to 6 completed. In the shared lane of `ledger`, 7 and 8 are
-- running, and 9 and 10 of the same two keys are pending.
set search_path = postrider;
truncate subscription, event, fanout, job, job_history, job_attempt, lane, lane_call, session,
  scan_position, stream cascade;
insert into subscription (id, name, globs, declared_globs, backoff, created_routing_version, lane_by,
  lane_running_max, lane_on_failure, batch_max) overriding system value
values (101, 'mail', '{a}', '{a}', '{}', 1, null, null, null, 10),
  (102, 'ledger', '{a}', '{a}', '{}', 1, 'key', 1, 'park', 10);
insert into event (seq, occurred_at, id, tenant, type, subject, key, data)
select n, now(), gen_random_uuid(), '', 'a', 's', n % 2, jsonb_build_object('name', 'e' || n)
from generate_series(1, 10) n;
insert into fanout (seq, occurred_at, fanned_out_at, routing_version, subscription_ids, job_ids)
select seq, now(), now(), 1, array[101 + seq / 7], array[seq] from event;
create or replace function pg_temp.batch(variadic ids bigint[]) returns job_batch language sql
  return (ids, ids, array_fill(now(), array[cardinality(ids)]))::job_batch;
insert into session select gen_random_uuid(), 'worker', '1', true, now(), now() + interval '1 day';
insert into lease (session_id, job_ids, claimed_at) select id, '{7,8,9,10}', now() from session;
insert into lane (id, subscription_id, running) values (shared_lane(102), 102, '{7,8,9,10}');
insert into job (id, event_seq, event_occurred_at, due_at, created_at, subscription_id, origin, priority,
  tenant, batch_size, batch)
select (b).ids[1], (b).ids[1], now(), now(), now(), subscription, 'fanout', 2, '', cardinality((b).ids), b
from (values (pg_temp.batch(1, 2, 3), 101), (pg_temp.batch(7, 8), 102), (pg_temp.batch(9, 10), 102)
) j(b, subscription);
insert into job_history (id, event_seq, event_occurred_at, finished_at, started_at, created_at, session_id,
  subscription_id, attempt, extra_attempts, state, origin, priority, tenant, batch_size, batch)
select 4, 4, now(), now(), now(), now(), id, 101, 1, 0, 'completed', 'fanout', 2, '', 3, pg_temp.batch(4, 5, 6)
from session;
select keep_batches_whole(true);
update job set lane_id = shared_lane(102), place = id, key_lanes = '{1,0}' where subscription_id = 102;
create or replace procedure pg_temp.start(row_id bigint) language sql as $$
  update job set state = 'running', lease_token = (select max(token) from lease), started_at = now(), attempt = 1
  where id = row_id
$$;
create or replace procedure pg_temp.set_floor(place bigint) language sql as $$
  insert into scan_position (queue, unhandled)
  values ('lane ' || shared_lane(102), int8multirange(int8range(place, null)))
$$;
call pg_temp.start(7);
