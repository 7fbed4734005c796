-- Creates :n jobs of the kind `process`, each of which waits a month for its own `order.placed`.
insert into {schema}.job (due_at, created_at, subscription_id, origin, priority, tenant, arguments)
select clock_timestamp() + interval '30 days', now(), (select id from {schema}.subscription where name = 'process'),
  'enqueue', 2, '', to_jsonb(i)
from generate_series(1, :n) i;
insert into {schema}.job_step (job_id, name, tenant, started_at, due_at, check_at, type, subject, subject_hash)
select id, 'placed', '', now(), due_at, (select {schema}.next_step_check(now())), 'order.placed', 'order:' || id,
  {schema}.subject_hash('', 'order.placed', 'order:' || id)
from {schema}.job;
insert into {schema}.awaited_type (type, kept_until, unread_seq) values ('order.placed', now() + interval '38 days', null);
vacuum analyze {schema}.job, {schema}.job_step, {schema}.awaited_type;
