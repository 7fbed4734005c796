-- The data beside which `loops.txt` is measured. Events of the type `audit` are kept for a year.
set search_path = public, postrider;

select make_partition(p, 'occurred_at', (now() at time zone 'UTC')::date - 20) from unnest('{event,fanout}'::text[]) p;
insert into event_type (type) values ('a'), ('new'), ('audit'), ('watched');
insert into retention_rule (glob, pattern, retention) values ('audit', '^audit$', '365 days');
update setting set inbox_retention = '400 days';
insert into awaited_type values ('a', 'infinity', null), ('audit', 'infinity', null);
insert into backlog_limit (scope, name, backlog_max) values ('type', 'a', 1000000);

insert into subscription (id, name, source, sink, lane_by, lane_running_max, globs, declared_globs, backoff, created_routing_version)
overriding system value
select s.id, s.name, s.source, s.sink, s.lane_by, case when s.lane_by is not null then 1 end, s.globs, s.globs,
  '{"list": {"delays_ms": [1000]}}', 1
from (values
  (101, 'plain', 'events', 'handler', null, '{a}'::text[]),
  (102, 'lanes', 'events', 'handler', 'key', '{a}'),
  (103, 'kind', 'enqueue', 'handler', null, '{}'),
  (104, 'sink', 'events', 'nats', null, '{a}'),
  (105, 'pulled', 'events', 'pull', null, '{a}'),
  (106, 'webhook.fanout', 'events', 'webhook', null, '{a}'),
  (107, 'webhook.delivery', 'enqueue', 'handler', 'key', '{}')) s(id, name, source, sink, lane_by, globs);
insert into route select 'a', id from subscription where source = 'events' and lane_by is null;

create function me() returns uuid language sql as $$ select '00000000-0000-4000-8000-000000000001'::uuid $$;
insert into session (id, name, version, runs_relay, started_at, expires_at)
  values (me(), 'engine', 'new', true, now(), now() + interval '1 day');
insert into session (id, name, version, runs_relay, started_at, expires_at, ended_at, end_reason)
  values (gen_random_uuid(), 'pull pulled', 'pull', false, now(), now(), now() + interval '1 day', 'stopped');
insert into session (id, name, version, runs_relay, started_at, expires_at, ended_at, end_reason)
  values (gen_random_uuid(), 'stopped', 'new', true, now(), now(), now(), 'stopped');
insert into registration (session_id, subscription_id, globs) select me(), id, globs from subscription where sink = 'handler';
insert into fleet_lease (service, session_id) values ('service', me());
insert into periodic (name, kind, cron, time_zone, catch_up, catch_up_max, arguments, version, declared_at, next_due_at)
  values ('tick', 'kind', '* * * * *', 'UTC', 'skip', 1, '{}', 1, now(), now() + interval '1 day');

insert into queue (name, running_max) values ('default', 3);
insert into session (id, name, version, runs_relay, started_at, expires_at)
  values (gen_random_uuid(), 'twin', 'new', false, now(), now() + interval '1 hour');
insert into registration (session_id, subscription_id, globs)
  select s.id, r.subscription_id, r.globs from session s, registration r where s.name = 'twin';
insert into queue_share (queue, session_id, places) select 'default', id, 1 from session where name = 'twin';

-- Two services compete for the only slot of the queue `contested`.
insert into queue (name, running_max) values ('contested', 1);
update subscription set queue = 'contested' where name in ('pulled', 'sink');
insert into registration (session_id, subscription_id, globs)
  select id, case name when 'twin' then 104 else 105 end, '{a}' from session where name in ('twin', 'engine');
insert into queue_share (queue, session_id, places) select 'contested', id, 0 from session where name = 'twin';

-- The snapshot of a watch has one row left. `add_finished` adds rows that it has passed.
create table watched (id bigint primary key);
insert into watched values (1000000000);
select watch('watched', 'watched', 'id');
select snapshot_piece('watched', 'watched');
update watch_snapshot set finished_at = null, after_key = '{0}', last_value = '1000000000';

create table outbox (id uuid primary key, type text, subject text, payload jsonb);
select adopt_step(adopt_begin('outbox', '{"unsent": "true"}'), false);

-- What an engine keeps in memory: the bounds of its scans, and the jobs that it runs.
create table memory (watermark bigint, since timestamptz, job_ids bigint[], token bigint);
insert into memory values (0, now());
create function watermark() returns bigint language sql as 'select watermark from memory';
create function since() returns timestamptz language sql as 'select since from memory';
create function bounds() returns timestamptz[] language sql as 'select array_fill(since, array[4]) from memory';
create function running() returns bigint[] language sql as 'select job_ids from memory';
create function token() returns bigint language sql as 'select token from memory';
create function tokens() returns bigint[] language sql as 'select array[token, token] from memory';

-- The events with the long retention come first.
create sequence audit_seq;
select setval('event_seq', 1000000);

create procedure add_events(type text, at timestamptz, n integer) language sql as $$
  with added as (
    insert into event (seq, occurred_at, id, tenant, type, subject, key, data)
    select nextval(case $1 when 'audit' then 'audit_seq' else 'event_seq' end), at, gen_random_uuid(), '', $1, i, i, '{}'
    from generate_series(1, n) i returning *
  ), listed as (
    insert into listed_event select subject_hash('', a.type, a.subject), a.occurred_at, a.seq from added a
  )
  insert into fanout (seq, occurred_at, fanned_out_at, routing_version, subscription_ids, job_ids)
  select seq, at, at, 1, '{}', '{}' from added
$$;

create procedure run_waits_and_groups() language plpgsql as $$
begin
  while (wake_waits('0')).next = 'now' or exists (select from group_call) loop
    perform finish_groups(0);
  end loop;
end
$$;

-- Rows that stay and need no work: all that the long retention keeps, and closed groups whose jobs wait.
create procedure add_retained(n integer) language plpgsql as $$
declare
  old timestamptz := now() - interval '20 days';
begin
  call add_events('audit', old, n);
  delete from day_inventory;
  insert into day_inventory select (old at time zone 'UTC')::date, jsonb_build_object('audit', count(*)), max(seq)
    from event where type = 'audit';
  insert into job_group (tenant, name, type, closed_at, finished_at)
    select '', gen_random_uuid(), 'audit', old, old from generate_series(1, n);

  perform enqueue_many(jsonb_agg(jsonb_build_object('kind', 'kind', 'delay', '1 day', 'group', gen_random_uuid())))
    from generate_series(1, n / 5);
  update job_group set closed_at = old, type = 'a' where closed_at is null;
  call run_waits_and_groups();
end
$$;

-- Work of every kind that is over, and whose rows are deleted.
create procedure add_finished(n integer) language plpgsql as $$
declare
  old timestamptz := now() - interval '500 days';
  hours_ago timestamptz := now() - interval '2 hours';
  newest bigint := nextval('event_seq');
  last_job bigint := nextval('job_id_seq');
begin
  perform adopt_keep(1, false, jsonb_build_object('id', gen_random_uuid(), 'type', 'a', 'subject', 'x', 'payload', 1),
      jsonb_populate_record(null::adoption_row, jsonb_build_object('occurred_at', now(), 'tenant', '')))
    from generate_series(1, n / 5);
  while adopt_waiting(1) > 0 loop
    perform adopt_drain(a) from adoption a;
  end loop;

  insert into watched select last_job + i from generate_series(1, n / 5) i;
  for i in 1..n / 5 loop
    update watch_snapshot set after_key = array[last_job + i];
  end loop;
  delete from owed;

  call add_events('a', now(), n);
  insert into owed select seq, occurred_at from event where seq > newest;
  insert into fanout_failure (seq, occurred_at, tenant, key, attempts, retry_at)
    select seq, occurred_at, '', key, 1, hours_ago from event where seq > newest;
  update fanout_failure set is_behind = true, attempts = 0, retry_at = 'infinity';
  insert into job (due_at, created_at, subscription_id, origin, priority, tenant, arguments)
    select hours_ago, hours_ago, s.id, 'enqueue', 2, '', '{}' from subscription s, generate_series(1, n / 2);
  -- Jobs of a sink that ended within the last hour, and some that ended before they were due.
  insert into job (due_at, created_at, subscription_id, origin, priority, tenant, arguments)
    select now() + ahead, hours_ago, 104, 'enqueue', 2, '', '{}'
    from unnest('{-10 minutes,1 day}'::interval[]) ahead, generate_series(1, n / 5);
  insert into lease (session_id, job_ids, claimed_at) select me(), '{0}', hours_ago from generate_series(1, n);
  insert into lane (id, subscription_id, next_due_at) select newest + i, 102, hours_ago from generate_series(1, n) i;
  insert into lane_call select 102, newest + i, hours_ago from generate_series(1, n) i;
  insert into periodic (name, kind, cron, time_zone, catch_up, catch_up_max, arguments, version, declared_at, next_due_at)
    select 'past' || i, 'kind', '* * * * *', 'UTC', 'skip', 1, '{}', 1, now(), hours_ago from generate_series(1, n / 5) i;

  insert into record_key select gen_random_uuid(), sha256(''), i, old from generate_series(1, n) i;
  insert into unique_key select sha256((newest + i)::text::bytea), i, old, old from generate_series(1, n) i;
  insert into request_key (hash, request, at) select sha256((newest + i)::text::bytea), sha256(''), old from generate_series(1, n) i;
  insert into listed_event select i, old, newest + i from generate_series(1, n) i;
  insert into job_step (job_id, name, tenant, started_at, finished_at, check_at)
    select -i, 's', '', old, old, old from generate_series(1, n) i;

  insert into wait_call (subject_hash) select i from generate_series(1, n / 5) i;
  insert into wait_feed (first_at, last_at, seqs) select now(), now(), '{}' from generate_series(1, n / 5);
  insert into job_group (tenant, name, type, closed_at) select '', gen_random_uuid(), 'new', old from generate_series(1, n / 5);
  update job_group set finished_at = old where type = 'new' and finished_at is null;
  call run_waits_and_groups();

  delete from job where id > last_job;
  insert into job_group (tenant, name, type, closed_at, finished_at) values ('', gen_random_uuid(), 'new', now(), now());
  delete from job_group where type = 'new' and finished_at = old;
  delete from periodic where name <> 'tick';
  delete from listed_event where occurred_at = old;
  delete from owed;
  delete from fanout_failure;
  delete from lease;
  delete from lane;
  delete from lane_call;
  delete from record_key;
  delete from unique_key;
  delete from request_key;
  delete from job_step;

  update memory set watermark = currval('event_seq');
  update session set floor = array[watermark()] where id = me();
end
$$;

-- A little work for each loop. The caller rolls it back.
create procedure add_current() language plpgsql as $$
declare
  ids bigint[] := array(select (enqueue('kind')).job_id from generate_series(1, 3));
  new_token bigint;
begin
  perform set_config('postrider.routing', 'shared', true);
  perform record('a', 'x') from generate_series(1, 3);
  insert into lease (session_id, job_ids, claimed_at) values (me(), ids, now()) returning token into new_token;
  update job set state = 'running', lease_token = new_token, started_at = now(), attempt = 1 where id = any(ids);
  update memory set job_ids = ids[1:2], token = new_token;

  perform open_wait(ids[3], new_token, 'w', '1 hour', 'a', 'x', null, '0', null, false);
  perform close_group('empty', 'a');
  insert into awaited_type values ('new', 'infinity', 1000000);
  insert into job (due_at, created_at, subscription_id, origin, priority, tenant, arguments, key, lane_id)
    select now(), now(), id, 'enqueue', 2, '', '{}', 'x', lane_of(id, lane_by, '', 'x', false)
    from subscription where name in ('plain', 'lanes');
  insert into lane_call select subscription_id, lane_id, due_at from job where lane_id is not null;
end
$$;
