-- One violation for each check of the tables. Events and jobs have matching numbers.
set search_path = postrider;
insert into subscription (id, name, globs, declared_globs, backoff, created_routing_version, lane_by,
  lane_running_max, lane_on_failure) overriding system value
values (101, 'mail', '{a}', '{a}', '{}', 1, null, null, null),
  (102, 'ledger', '{a}', '{a}', '{}', 1, 'key', 1, 'park'),
  (103, 'idle', '{a}', '{a}', '{}', 1, null, null, null);
insert into route values ('routed', 101);
insert into event (seq, occurred_at, id, tenant, type, subject, key, data)
select n, case n when 9 then now() - interval '1 hour' else now() end, gen_random_uuid(), '',
  case n when 2 then 'routed' else 'a' end, 's', 's', '{}'
from generate_series(1, 9) n where n <> 4;
insert into owed values (4, now()), (5, now()), (9, now() - interval '1 hour');
insert into fanout (seq, occurred_at, fanned_out_at, routing_version, subscription_ids, job_ids)
select n, now(), now(), version, '{}', '{}' from routing, unnest('{2,3,5,6,7,8}'::integer[]) n;
update fanout set subscription_ids = '{101}', job_ids = '{3}' where seq = 3;
insert into job (id, event_seq, event_occurred_at, due_at, created_at, subscription_id, origin, priority,
  tenant, lane_id, place)
select id, seq, now(), now() - age, now() - age, subscription, 'fanout', 2, '', lane, place
from (values (6, 6, interval '0', 101, null, null), (16, 6, '0', 101, null, null), (7, 7, '0', 102, 1, 7),
  (8, 8, '0', 102, 1, 8), (20, 6, '1 hour', 102, 2, 6), (21, 6, '1 hour', 103, null, null)
) j(id, seq, age, subscription, lane, place);
update job set state = 'running', lease_token = 99, started_at = now(), attempt = 1 where id = 8;
insert into job_history (id, finished_at, started_at, created_at, session_id, subscription_id, attempt,
  extra_attempts, state, origin, priority, tenant)
values (30, now(), now(), now(), gen_random_uuid(), 101, 2, 0, 'completed', 'enqueue', 2, '');
insert into job_attempt (job_id, attempt, started_at, finished_at, session_id, outcome, error)
select id, 1, now(), now(), session_id, 'lost', 'died' from job_history;
