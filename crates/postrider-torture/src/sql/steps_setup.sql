-- The application of the load `steps`. `torture-worker` runs the processes, and calls `do_step` in each step.
set role owner;

-- `timing` says when the awaited event, the signal, is recorded: before, around or after the start of the wait.
create table torture.process (
  id bigint generated always as identity primary key, tenant text not null, timing text not null, signal_id uuid);
create index on torture.process (id) where signal_id is null;

-- No constraint prevents a repeat. `input` is what the wait before the step returned.
create table torture.step_effect (process_id bigint not null, name text not null, input jsonb);

create function torture.signal(process_id bigint) returns void language sql security definer as $$
  update torture.process set signal_id = postrider.record('process.signalled', 'process:' || id, tenant => tenant)
  where id = process_id
$$;

create function torture.start_process(tenant text, timing text, is_delivery boolean) returns void language plpgsql as $$
declare
  number bigint;
begin
  insert into torture.process values (default, tenant, timing) returning id into number;
  perform postrider.record('process.signalled', 'process:' || number, tenant => 'stranger');
  perform torture.signal(number) where timing = 'before';
  if is_delivery then
    perform postrider.record('process.started', 'process:' || number, to_jsonb(number), tenant => tenant);
  else
    perform postrider.enqueue('process', to_jsonb(number), tenant => tenant);
  end if;
end
$$;

-- Signals the processes that are waiting, or all that would. It repeats the signals that a failover has lost.
create function torture.signal_late(is_last_call boolean) returns bigint language sql as $$
  select count(torture.signal(p.id)) from torture.process p
  where p.signal_id is null and p.timing = 'after' and (is_last_call or exists (
    select from postrider.job_step w where w.finished_at is null
      and w.subject_hash = postrider.subject_hash(p.tenant, 'process.signalled', 'process:' || p.id)))
$$;

create function torture.add_member(p torture.process, name text) returns bigint language sql as $$
  select job_id from postrider.enqueue_many(jsonb_build_array(jsonb_build_object(
    'kind', 'member', 'arguments', jsonb_build_array(p.id, name), 'tenant', p.tenant, 'group', 'process:' || p.id)))
$$;

-- A member's only step has the member's name.
create function torture.do_step(process_id bigint, name text, input jsonb) returns void language plpgsql as $$
declare
  p torture.process := (select r from torture.process r where r.id = process_id);
begin
  insert into torture.step_effect values (p.id, name, input);
  if name = 'charge' and p.timing = 'around' then
    perform torture.signal(p.id);
  elsif name = 'split' then
    perform torture.add_member(p, 'parent');
    perform postrider.cancel_job(torture.add_member(p, 'cancelled'), p.tenant) where p.id % 3 = 0;
    perform postrider.close_group('process:' || p.id, 'process.joined', p.tenant);
  elsif name = 'parent' then
    perform torture.add_member(p, 'child');
    perform torture.add_member(p, 'failing') where p.id % 2 = 0;
  end if;
end
$$;
grant select on torture.process to engine;
grant insert on torture.step_effect to engine;
