-- Adds the states that take days or a failure to reach.
select postrider.record('order.placed', 'poisoned', data, subject, tenant) from customer;
with taken as (delete from postrider.owed returning seq)
insert into postrider.fanout_failure (seq, occurred_at, tenant, key, poisoned_at, last_error)
select seq, occurred_at, tenant, key, now(), data from taken join postrider.event using (seq);

select postrider.record('order.placed', subject, data, 'owed', tenant) from customer;
create table postrider.event_20200101_kept as table postrider.event;

-- The attempt of a job whose history has expired.
insert into postrider.job_attempt (job_id, attempt, started_at, finished_at, outcome, error)
values (1000000, 1, now(), now(), 'retry', 'secret_1');

insert into postrider.alert (cause, about, details, raised_at, seen_at, cleared_at)
select 'failing_endpoint', id, jsonb_build_object('url', url, 'tenant', tenant), now(), now(), now()
from postrider.endpoint;
insert into postrider.job (due_at, created_at, subscription_id, origin, priority, tenant, arguments)
select now() + interval '1 day', now(), s.id, 'enqueue', 2, '', to_jsonb(a)
from postrider.alert a, postrider.subscription s where s.name = 'webhook.alert';

insert into postrider.audit (at, actor, via, action, target)
values (now(), 'tenant acme', 'portal', 'endpoint.test', 'endpoint/1');

insert into postrider.replay (subscription_id, tenant, key, routing_version, last_seq, phase, finished_at)
select 1, nullif(tenant, ''), subject, 1, 1, 'completed', now() from customer;
