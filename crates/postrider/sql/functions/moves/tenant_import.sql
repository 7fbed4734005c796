-- In the target database of a tenant's move: inserts the rows that `tenant_export.sql` has read in
-- the source. The command passes each export to `tenant_import`, near the end of this file. A
-- parameter `copy` is one row as JSON, with the source's ids. `tenant_hold.sql` lists the steps of
-- a move, and explains held work and plan files.
--
-- The target notes each row's old and new id in `tenant_move_row` as it inserts it, so an import
-- can be repeated. Copies stay held until the source has ended the originals, so no job can run in
-- both databases.

-- Returns the new id of a job that another row refers to. A job that was not copied, because it has
-- left the history, gets an unused id.
create or replace function {schema}.tenant_job_id(old_id bigint) returns bigint
  language plpgsql as $$
declare
  id bigint := {schema}.tenant_new_id('job', old_id);
begin
  if id is null then
    id := nextval('{schema_in_literal}.job_id_seq');
    insert into {schema}.tenant_move_row values ('job', tenant_job_id.old_id, id);
  end if;
  return id;
end
$$;

-- Imports a source of incoming webhooks. These are copied both before and after the switch. The
-- first copy replaces what a plan file made here, and a later one is stored only if it is newer.
create or replace function {schema}.tenant_import_source(copy jsonb) returns void
  language plpgsql as $$
declare
  copied {schema}.source := jsonb_populate_record(null::{schema}.source, copy);
  is_first boolean;
begin
  -- A source has no id, so its name's hash stands for `old_id`. `new_id` is a flag: 1 if this move
  -- creates the source, so that `tenant_cancel` must delete it again, and otherwise 0.
  insert into {schema}.tenant_move_row
    values ('source', hashtextextended(copied.name, 0),
      (not exists (select from {schema}.source s where s.name = copied.name))::integer)
    on conflict do nothing;
  is_first := found;

  insert into {schema}.source as s select copied.*
    on conflict (name) do update
      set (settings, large_body_bytes_max, key_id, sealed, old_secret_expires_at, revision,
          updated_at)
        = (copied.settings, copied.large_body_bytes_max, copied.key_id, copied.sealed,
          copied.old_secret_expires_at, gen_random_uuid(), copied.updated_at)
      where s.tenant = copied.tenant and (is_first or s.updated_at < copied.updated_at);
end
$$;

-- Imports an endpoint, and returns its new id. An endpoint that a plan file declares may exist here
-- already, but without the source's secrets and state, and what the tenant has entered there. The
-- copy then overwrites that row. `planned` in the copy is the file and name of such an endpoint,
-- and otherwise null.
--
-- Encrypted headers and secrets are bound to their ids. They are noted in `tenant_move_row`, and
-- the caller encrypts them again for their new ids.
create or replace function {schema}.tenant_import_endpoint(copy jsonb) returns bigint
  language plpgsql as $$
declare
  copied {schema}.endpoint := jsonb_populate_record(null::{schema}.endpoint, copy);
  secret {schema}.endpoint_secret;
begin
  select planned.id into copied.id
    from {schema}.applied a
    join {schema}.endpoint planned on planned.id = a.endpoint_id
    where jsonb_build_array(a.file, a.name) = copy -> 'planned' and planned.tenant = copied.tenant;

  if found then
    -- Sets every column but the id, whichever columns the table has. %2$s is the list of those
    -- columns, and $1 the copied row.
    execute format(
        'update %1$s.endpoint p set (%2$s) = (select %2$s from (select ($1).*) c) where '
        'p.id = ($1).id',
        {schema_literal},
        (select string_agg(quote_ident(k), ', ') from jsonb_object_keys(to_jsonb(copied) - 'id') k))
      using copied;
    delete from {schema}.endpoint_glob g where g.endpoint_id = copied.id;
    delete from {schema}.endpoint_secret o where o.endpoint_id = copied.id;
  else
    copied.id := nextval('{schema_in_literal}.endpoint_id_seq');
    insert into {schema}.endpoint select copied.*;
    insert into {schema}.applied (file, section, name, endpoint_id)
      select copy #>> '{planned,0}', 'endpoints', copy #>> '{planned,1}', copied.id
      where copy -> 'planned' <> 'null'
      on conflict do nothing;
  end if;

  insert into {schema}.endpoint_glob
    select distinct copied.tenant, unnest(copied.globs), copied.id;
  insert into {schema}.tenant_move_row values ('headers', (copy ->> 'id')::bigint, copied.id);

  for secret in
    select * from jsonb_populate_recordset(null::{schema}.endpoint_secret, copy -> 'secrets')
  loop
    insert into {schema}.tenant_move_row
      values ('secret', secret.id, nextval('{schema_in_literal}.endpoint_secret_id_seq'))
      returning new_id, copied.id into secret.id, secret.endpoint_id;
    insert into {schema}.endpoint_secret select secret.*;
  end loop;

  return copied.id;
end
$$;

-- Deletes one event with its fan-out, or with the row that holds it.
create or replace function {schema}.tenant_delete_event(seq bigint, occurred_at timestamptz)
  returns void language sql as $$
  delete from {schema}.fanout_failure f where f.seq = tenant_delete_event.seq;
  delete from {schema}.fanout f
    where f.seq = tenant_delete_event.seq and f.occurred_at = tenant_delete_event.occurred_at;
  delete from {schema}.event e
    where e.seq = tenant_delete_event.seq and e.occurred_at = tenant_delete_event.occurred_at
$$;

-- Imports a row of `record_key`. A writer may have repeated the event here before this row arrived.
-- That repetition is still held, and is deleted in favour of the copy.
create or replace function {schema}.tenant_import_record_key(k {schema}.record_key) returns void
  language plpgsql as $$
declare
  known {schema}.record_key;
begin
  insert into {schema}.record_key select k.* on conflict do nothing;
  if found then
    return;
  end if;

  -- The key is already `known` here. It is pointed at the copied event in two cases:
  --
  -- - It has the same time. Then it is this event's own key, from the tenant's earlier stay in this
  --   database.
  -- - It has the same content, and its event is held. That event is a repetition, and is deleted.
  select * into known from {schema}.record_key o where o.id = k.id for update;
  if known.occurred_at = k.occurred_at
      or known.content_hash = k.content_hash
        and exists (select from {schema}.tenant_held_events() f where f.seq = known.seq) then
    perform {schema}.tenant_delete_event(known.seq, known.occurred_at)
      where known.occurred_at <> k.occurred_at;
    update {schema}.record_key o set seq = k.seq, occurred_at = k.occurred_at where o.id = k.id;
  end if;
end
$$;

-- Imports an event, holds it, and returns its new `seq`. An event that the source has fanned out is
-- held too, so that retention keeps it until its jobs arrive.
--
-- Such an event also gets its row in `fanout`. That has 0 for each job's id, until
-- `tenant_import_job_parts` enters the new one. Its routing version is 0, because no routing of
-- this database has decided it.
create or replace function {schema}.tenant_import_event(copy jsonb) returns bigint
  language plpgsql as $$
declare
  copied {schema}.event := jsonb_populate_record(null::{schema}.event, copy - 'data');
  copied_key {schema}.record_key;
begin
  -- A move by version 0.1.1 left its events behind, and their tenant may now return.
  perform {schema}.tenant_delete_event(o.seq, o.occurred_at)
    from {schema}.event o
    where o.id = copied.id and o.occurred_at = copied.occurred_at;

  copied.data := (copy ->> 'data')::jsonb;
  {draw_event_seq(variable => copied.seq)};
  insert into {schema}.event select copied.*;
  perform {schema}.tenant_hold_event(copied.seq, copied.occurred_at, copied.tenant, copied.key);

  if copy -> 'is_owed' = 'false' then
    insert into {schema}.fanout
      (seq, occurred_at, fanned_out_at, routing_version, skipped, subscription_ids, job_ids)
    select copied.seq,
      copied.occurred_at,
      coalesce((copy #>> '{fanout,fanned_out_at}')::timestamptz, now()),
      0,
      copy #> '{fanout,skipped}' is not distinct from 'true',
      coalesce(array_agg(s.id), '{}'),
      coalesce(array_agg(0), '{}')
    from {schema}.subscription s
    where s.name = any({schema}.texts_of(copy #> '{fanout,names}')) and s.deleted_at is null;
  end if;

  for copied_key in
    select * from jsonb_populate_recordset(null::{schema}.record_key, copy -> 'record_keys')
  loop
    copied_key.seq := copied.seq;
    perform {schema}.tenant_import_record_key(copied_key);
  end loop;

  if copy -> 'inbox' <> '[]' then
    insert into {schema}.inbox
      select * from jsonb_populate_recordset(null::{schema}.inbox, copy -> 'inbox')
      on conflict do nothing;
  end if;

  return copied.seq;
end
$$;

-- Inserts the workflow step `w` of the imported job `j`. The step's lease token, and the position
-- up to which a wait has searched for events, are numbers of the source and are cleared. So an open
-- wait searches from the start, and a condition is checked again.
create or replace function {schema}.tenant_import_step(j {schema}.job, w {schema}.job_step)
  returns void language plpgsql as $$
declare
  received_event jsonb := {schema}.copied_event(w);
begin
  w.job_id := j.id;
  w.lease_token := null;
  w.listed_up_to := null;
  w.search_seq := null;

  -- Translates the `seq` of the event that a wait has received. An event without a tenant does not
  -- move, and so has no new `seq`. But the job may be returning to the database that has the event.
  -- It is then looked up by its id, so that no later wait takes the same event.
  w.event_seq := {schema}.tenant_new_id('event', w.event_seq);
  if w.event_seq is null and received_event ->> 'tenant' = '' then
    w.event_seq := (
      select e.seq from {schema}.event e
      where e.id = (received_event ->> 'id')::uuid and e.occurred_at = w.event_occurred_at
      limit 1);
  end if;

  -- A condition that has timed out has the JSON null as its output, which the copy has turned into
  -- an SQL null.
  if w.kind = 'condition' and w.finished_at is not null then
    w.output := coalesce(w.output, 'null');
  end if;

  insert into {schema}.job_step select w.*;

  -- Events of the types that an open wait needs must be listed in this database too.
  if j.state = 'pending' and w.finished_at is null and w.subject_hash is not null then
    perform {schema}.await_types(w, greatest(w.due_at, now()));
  end if;
end
$$;

-- Inserts the attempts, steps and log of the imported job `j`, and enters the job's new id in its
-- event's fan-out.
create or replace function {schema}.tenant_import_job_parts(j {schema}.job, copy jsonb) returns void
  language plpgsql as $$
declare
  copied_attempt {schema}.job_attempt;
  copied_step {schema}.job_step;
begin
  -- A fan-out lists the job that it has created for each subscription, at that subscription's
  -- position. Those jobs have no `key` of their own, unlike the deliveries to endpoints.
  if j.origin = 'fanout' and j.key is null then
    update {schema}.fanout f
      set job_ids[array_position(f.subscription_ids, j.subscription_id)] = j.id
      where f.seq = j.event_seq and f.occurred_at = j.event_occurred_at
        and j.subscription_id = any(f.subscription_ids);
  end if;

  for copied_attempt in
    select * from jsonb_populate_recordset(null::{schema}.job_attempt, copy -> 'attempts')
  loop
    copied_attempt.job_id := j.id;
    insert into {schema}.job_attempt select copied_attempt.*;
  end loop;

  for copied_step in
    select * from jsonb_populate_recordset(null::{schema}.job_step, copy -> 'steps')
  loop
    perform {schema}.tenant_import_step(j, copied_step);
  end loop;

  insert into {schema}.log_entry (job_id, at, number, attempt, bytes_so_far, dropped, level, data)
    select j.id, e.at, e.number, e.attempt, e.bytes_so_far, e.dropped, e.level, e.data::jsonb
    from jsonb_to_recordset(copy -> 'log') e(at timestamptz, number integer, attempt integer,
      bytes_so_far integer, dropped integer, level text, data text);
end
$$;

-- Imports a job, and returns its new id. An unfinished job gets its lane when it is released.
-- Returns null for a webhook delivery whose endpoint is gone, and for any unfinished job whose
-- event is gone.
create or replace function {schema}.tenant_import_job(copy jsonb) returns bigint
  language plpgsql as $$
declare
  copied {schema}.job := jsonb_populate_record(null::{schema}.job,
    copy - '{lane_id,place,key_hashes,key_lanes,arguments,behind_job_id}'::text[]);
  finished {schema}.job_history;
  is_webhook boolean := copy ->> 'name' = 'webhook.delivery';
begin
  select s.id into copied.subscription_id from {schema}.subscription s
    where s.name = copy ->> 'name' and s.deleted_at is null;
  if not found then
    perform {schema}.refuse('PR007', 'kind', format('%s is not declared', copy ->> 'name'),
      'Declare it, and repeat the move.');
  end if;

  copied.id := nextval('{schema_in_literal}.job_id_seq');
  copied.arguments := (copy ->> 'arguments')::jsonb;
  copied.event_seq := {schema}.tenant_new_id('event', copied.event_seq);
  if is_webhook then
    -- A delivery's key is the id of its endpoint.
    copied.key := {schema}.tenant_new_id('endpoint', copied.key::bigint);
  end if;

  -- A job that has an event's time but no new `seq` had an event that was not copied.
  if is_webhook and copied.key is null then
    return null;
  elsif copied.event_seq is null and copied.event_occurred_at is not null then
    if copied.state = 'pending' then
      return null;
    end if;
    -- The event has expired, so any unused number stands for it.
    copied.event_seq := nextval('{schema_in_literal}.event_seq');
  end if;

  if copied.state = 'pending' then
    insert into {schema}.job select copied.*;
  else
    finished :=
      jsonb_populate_record(null::{schema}.job_history, copy - '{arguments,output}'::text[]);
    select copied.id, copied.subscription_id, copied.event_seq, copied.key, copied.arguments,
        (copy ->> 'output')::jsonb
      into finished.id, finished.subscription_id, finished.event_seq, finished.key,
        finished.arguments, finished.output;
    insert into {schema}.job_history select finished.*;
  end if;

  perform {schema}.tenant_import_job_parts(copied, copy);

  -- A job that expands an event into deliveries notes the last endpoint that it has reached, in the
  -- order of ids. That order may differ here, because the endpoints of a plan file keep their ids.
  -- So the job continues just before the lowest new id of the endpoints that it has not reached, or
  -- after the highest if it has reached all. In doubt, an endpoint gets a second webhook rather
  -- than none. `having` omits the row if no endpoint was copied.
  if copy -> 'after_endpoint' <> 'null' then
    insert into {schema}.endpoint_fanout
      select copied.id,
        coalesce(
          min(r.new_id) filter (where r.old_id > (copy ->> 'after_endpoint')::bigint) - 1,
          max(r.new_id))
      from {schema}.tenant_move_row r
      where r.kind = 'endpoint'
      having count(*) > 0;
  end if;

  return copied.id;
end
$$;

-- Imports a member of the group whose new id is `group_id`. That is null if the group was not
-- copied, and then no member is inserted.
create or replace function {schema}.tenant_import_member(copy jsonb, group_id bigint) returns void
  language plpgsql as $$
declare
  copied {schema}.group_member :=
    jsonb_populate_record(null::{schema}.group_member, copy - 'output');
begin
  copied.group_id := group_id;
  copied.job_id := {schema}.tenant_job_id(copied.job_id);
  copied.output := (copy ->> 'output')::jsonb;

  insert into {schema}.group_member
    select copied.* where tenant_import_member.group_id is not null
    on conflict do nothing;
  perform {schema}.tenant_resume_cancelling(group_id);
end
$$;

-- If a group is cancelled but unfinished, wakes it, so that engines cancel its members again from
-- the first. The source may not have reached them all, and if the group was merged, its members
-- from the other database have not been cancelled at all. `cancel_from` is the lowest id of a
-- member that may still have to be cancelled.
create or replace function {schema}.tenant_resume_cancelling(group_id bigint) returns void
  language plpgsql as $$
declare
  cancelled {schema}.job_group;
begin
  select * into cancelled from {schema}.job_group o
    where o.id = group_id and o.cancelled_at is not null and o.finished_at is null
    for no key update;
  if found and cancelled.cancel_from is distinct from 0 then
    update {schema}.job_group u set cancel_from = 0 where u.id = cancelled.id;
    insert into {schema}.group_call (group_id) values (cancelled.id);
  end if;
end
$$;

-- Imports a group without its members, and returns its new id. It is merged with an unfinished
-- group of the same name, because the application may have added to the group here meanwhile, or
-- closed it.
create or replace function {schema}.tenant_import_group(copy jsonb) returns bigint
  language plpgsql as $$
declare
  copied {schema}.job_group := jsonb_populate_record(null::{schema}.job_group, copy);
begin
  -- A group of the same name is deleted instead of merged in two cases:
  --
  -- - It is finished. Then a move by version 0.1.1 has left it behind.
  -- - It is empty, and the copy is finished. Then a repeated `close_group` has created it.
  with left_behind as (
    delete from {schema}.job_group o
    where o.tenant = copied.tenant and o.name = copied.name
      and (o.finished_at is not null
        or copied.finished_at is not null
          and not exists (select from {schema}.group_member b where b.group_id = o.id))
    returning o.id
  )

  delete from {schema}.group_member b where b.group_id = (select l.id from left_behind l);

  insert into {schema}.job_group as u (created_at, closed_at, finished_at, tenant, name,
      type, counts, cancelled_at, is_detached, owner_hashes)
    values (copied.created_at, copied.closed_at, copied.finished_at, copied.tenant, copied.name,
      copied.type, copied.counts, copied.cancelled_at, copied.is_detached, copied.owner_hashes)
    on conflict (tenant, name) do update
      set closed_at = coalesce(u.closed_at, copied.closed_at),
        type = coalesce(u.type, copied.type),
        cancelled_at = coalesce(u.cancelled_at, copied.cancelled_at),
        finished_at = null, counts = null, awaited_job_id = null
    returning u.id into copied.id;

  perform {schema}.tenant_resume_cancelling(copied.id);
  return copied.id;
end
$$;

-- Imports the lane of a key or tenant: whether it is held, its limits, and how much of its rate is
-- spent. Returns its new id, or null if it has no lane here.
create or replace function {schema}.tenant_import_lane(copy jsonb) returns bigint
  language plpgsql as $$
declare
  c {schema}.lane := jsonb_populate_record(null::{schema}.lane, copy);
begin
  if copy ->> 'name' = 'webhook.delivery' then
    c.key := {schema}.tenant_new_id('endpoint', c.key::bigint);
  end if;

  insert into {schema}.lane as l (id, subscription_id, tenant, key, held, held_reason, held_job_id,
      held_at, held_until, running_max, rate_jobs, rate_per_ms, token_at, bucket_full_at)
    select {schema}.lane_of(s.id, s.lane_by, c.tenant, c.key), s.id, c.tenant, c.key, c.held,
      c.held_reason, {schema}.tenant_new_id('job', c.held_job_id), c.held_at, c.held_until,
      c.running_max, c.rate_jobs, c.rate_per_ms, c.token_at, c.bucket_full_at
    from {schema}.subscription s
    where s.name = copy ->> 'name' and s.deleted_at is null and s.lane_by <> 'subscription'
      and c.key is not null
    on conflict (id) do update
      set (tenant, key, held, held_reason, held_job_id, held_at, held_until, running_max, rate_jobs,
          rate_per_ms, token_at, bucket_full_at, version)
        = (c.tenant, c.key, c.held, c.held_reason, excluded.held_job_id, c.held_at, c.held_until,
          c.running_max, c.rate_jobs, c.rate_per_ms, c.token_at, c.bucket_full_at, l.version + 1)
    returning l.id into c.id;

  return c.id;
end
$$;

-- Inserts one copy. Returns its new id, if it has one.
create or replace function {schema}.tenant_import_row(kind text, copy jsonb) returns bigint
  language plpgsql as $$
begin
  case kind
    -- Other rows refer to these by their ids.
    when 'event' then return {schema}.tenant_import_event(copy);
    when 'job' then return {schema}.tenant_import_job(copy);
    when 'endpoint' then return {schema}.tenant_import_endpoint(copy);
    when 'group' then return {schema}.tenant_import_group(copy);
    when 'lane' then return {schema}.tenant_import_lane(copy);

    when 'source' then perform {schema}.tenant_import_source(copy);
    when 'unique_key' then perform {schema}.tenant_import_unique_key(copy);
    when 'schedule' then perform {schema}.tenant_import_schedule(copy);
    when 'former_endpoint' then
      insert into {schema}.former_endpoint (tenant, hash)
        values (copy ->> 'tenant', (copy ->> 'hash')::bytea) on conflict do nothing;
    when 'backlog_limit' then
      perform {schema}.limit_backlog('tenant', copy ->> 'name', (copy ->> 'backlog_max')::integer);
    when 'group_member' then
      perform {schema}.tenant_import_member(copy,
        {schema}.tenant_new_id('group', (copy ->> 'group_id')::bigint));
  end case;

  return null;
end
$$;

-- Deletes what the tenant has deleted in the move's source, but this database still has from an
-- earlier stay or an earlier copy. Webhook sources are checked when their export arrives, and the
-- endpoints of plan files after the last export.
create or replace function {schema}.tenant_delete_stale(export jsonb) returns void
  language plpgsql as $$
declare
  m {schema}.tenant_move := {schema}.tenant_moving();

  -- When the tenant last left this database.
  left_at timestamptz := (
    select max(o.finished_at) from {schema}.tenant_move o where o.tenant_hash = m.tenant_hash);
begin
  -- A webhook source that the export lacks, if it dates from the earlier stay or this move has
  -- copied it. Each `p` is a pair of id and copy, so `{1,name}` is the copy's name.
  delete from {schema}.source s
    where export ->> 'kind' = 'source' and {schema}.tenant_moves(s.tenant, m.tenant, m.shard)
      and s.name not in (select p #>> '{1,name}' from jsonb_array_elements(export -> 'rows') p)
      and (s.updated_at < left_at
        or {schema}.tenant_new_id('source', hashtextextended(s.name, 0)) is not null);

  -- An endpoint of a plan file that dates from the earlier stay, and that no copy has replaced.
  delete from {schema}.endpoint n using {schema}.applied a
    where export #>> '{next,pass}' = 'copied' and a.endpoint_id = n.id and n.created_at < left_at
      and {schema}.tenant_moves(n.tenant, m.tenant, m.shard)
      and n.id not in (select r.new_id from {schema}.tenant_move_row r where r.kind = 'endpoint');
end
$$;

-- Inserts those rows of an export that this database lacks, and notes in the move's row where the
-- next export must start. Returns the old and new id of each row.
create or replace function {schema}.tenant_import(export jsonb) returns jsonb language plpgsql
  set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off as $$
declare
  kind text := export ->> 'kind';
  pair record;
  id bigint;
  ids jsonb[] := '{}';
begin
  perform set_config('postrider.moving', 'on', true);

  for pair in
    select (p ->> 0)::bigint as old_id, p -> 1 as copy
    from jsonb_array_elements(export -> 'rows') p
  loop
    id := {schema}.tenant_new_id(kind, pair.old_id);

    if id is null and pair.copy <> 'null' then
      id := {schema}.tenant_import_row(kind, pair.copy);

      -- Notes the new id. An unfinished job also gets its `place` in the source's order, because
      -- `tenant_pass_thaw_copied_jobs` releases the jobs in that order.
      insert into {schema}.tenant_move_row
        select kind, pair.old_id, id,
          case when pair.copy ->> 'state' = 'pending' then coalesce(
            pair.copy ->> 'event_seq', pair.copy ->> 'place', pair.copy ->> 'id')::bigint end
        where id is not null;
    end if;
    ids := array_append(ids, jsonb_build_array(pair.old_id, id));
  end loop;

  perform {schema}.tenant_delete_stale(export);
  update {schema}.tenant_move m
    set pass = export #>> '{next,pass}', after_key = export #>> '{next,after_key}'
    where m.finished_at is null and export ? 'next';
  return to_jsonb(ids);
end
$$;

-- Returns the old and new ids of the next copied jobs above the old id `after`, for the source's
-- `tenant_end_jobs`.
create or replace function {schema}.tenant_copied_jobs(request jsonb) returns jsonb
  language sql set enable_seqscan = off set jit = off as $$
  select to_jsonb(array(
    select jsonb_build_array(r.old_id, r.new_id) from {schema}.tenant_move_row r
    where r.kind = 'job' and r.old_id > (request ->> 'after')::bigint
    order by r.old_id limit {schema}.tenant_rows_max()))
$$;
