-- Sound waits and groups. Job 1 delivers event 1, has waited for event 2, and waits for a third like them.
-- Event 3 belongs to another tenant. Group 1 has finished with event 4, and group 2 awaits job 1.
set search_path = postrider;
truncate subscription, event, owed, fanout, job, job_history, job_step, awaited_type, wait_feed, wait_call,
  job_group, group_member, audit cascade;
insert into subscription (id, name, globs, declared_globs, backoff, created_routing_version)
  overriding system value values (101, 'mail', '{a}', '{a}', '{}', 1);
insert into job_group (id, tenant, name, type, created_at, closed_at) overriding system value
select n, '', 'group:' || n, 'a', now() - interval '1 hour', now() - interval '1 hour' from generate_series(1, 2) n;
update job_group set finished_at = now(), counts = '{"total": 1, "completed": 1, "discarded": 0, "cancelled": 0}'
where id = 1;
insert into group_member values (1, 9, null, false), (2, 1, null, false);
insert into event (seq, occurred_at, id, tenant, type, subject, key, data)
select seq, now(), gen_random_uuid(), tenant, 'a', subject, 'k', (select counts from job_group where id = 1)
from (values (1, '', 's'), (2, '', 's'), (3, 'other', 's'), (4, '', 'group:1')) e(seq, tenant, subject);
insert into fanout (seq, occurred_at, fanned_out_at, routing_version, subscription_ids, job_ids)
select seq, now(), now(), 1, '{}', '{}' from event;
insert into job (id, event_seq, event_occurred_at, due_at, created_at, subscription_id, origin, priority, tenant)
values (1, 1, now(), now() + interval '1 day', now(), 101, 'fanout', 2, '');
insert into job_step (job_id, name, tenant, started_at, check_at, due_at, type, subject, subject_hash)
select 1, name, '', now(), now(), now() + interval '1 day', 'a', 's', 7 from unnest('{first,second}'::text[]) name;
create or replace procedure pg_temp.end_wait(text, bigint) language sql as $$
  update job_step set finished_at = now(), event_seq = seq, output = event_json(e) from event e where name = $1 and seq = $2
$$;
create or replace procedure pg_temp.arrive() language sql as $$ update event set tenant = '' where seq = 3 $$;
call pg_temp.end_wait('first', 2);
