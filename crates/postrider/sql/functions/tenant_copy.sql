-- Copies a tenant's held work to the target of its move, and ends it in the source.
--
-- The target notes each row in `tenant_move_row` as it inserts it, so a copy can be repeated. Copies stay
-- held until the source has ended the originals, so no job can run in both databases.

-- In the source: returns the ids of all rows of a kind, in the order in which they are copied.
create or replace function {schema}.tenant_list(request jsonb) returns jsonb
  language plpgsql set enable_seqscan = off set jit = off as $$
declare
  moving text := request ->> 'tenant';
  shard bigint := request ->> 'shard';
begin
  return to_jsonb(case request ->> 'kind'
    when 'endpoint' then array(
      select n.id from {schema}.endpoint n where {schema}.tenant_moves(n.tenant, moving, shard) order by 1)
    when 'event' then array(
      select f.seq from {schema}.tenant_held_events() f
      union select j.event_seq from {schema}.tenant_held_jobs() j where j.event_seq is not null order by 1)
    when 'job' then array(select j.id from {schema}.tenant_held_jobs() j order by j.place, j.id)
    when 'group' then array(
      select g.id from {schema}.job_group g where g.finished_at is null and {schema}.tenant_moves(g.tenant, moving, shard))
    end);
end
$$;

-- In the source: returns a row with all that belongs to it. JSON values go as text, which keeps a JSON null.
create or replace function {schema}.tenant_row(kind text, wanted bigint) returns jsonb language plpgsql as $$
begin
  case kind
  when 'endpoint' then return (
    select to_jsonb(n) || jsonb_build_object(
      'secrets', array(select s from {schema}.endpoint_secret s where s.endpoint_id = n.id order by s.id),
      'planned', (select array[a.file, a.name] from {schema}.applied a where a.endpoint_id = n.id))
    from {schema}.endpoint n where n.id = wanted);
  when 'event' then return (
    select to_jsonb(e) || jsonb_build_object('data', e.data::text,
      'is_owed', exists (select from {schema}.fanout_failure f where f.seq = wanted))
    from {schema}.event e where e.seq = wanted);
  when 'job' then return (
    select to_jsonb(j) || jsonb_build_object('arguments', j.arguments::text, 'name', s.name,
      'idempotency_key', {schema}.job_idempotency_key(j.idempotency_key, j.origin, j.id, j.created_at),
      'after_endpoint', (select x.after_endpoint_id from {schema}.endpoint_fanout x where x.job_id = j.id),
      'steps', array(select t from {schema}.job_step t where t.job_id = j.id))
    from {schema}.job j join {schema}.subscription s on s.id = j.subscription_id where j.id = wanted and s.deleted_at is null);
  else return (
    select to_jsonb(g) || jsonb_build_object('members', array(
      select jsonb_build_array(m.job_id, coalesce(m.ended_as,
        (select h.state from {schema}.job_discarded h where m.was_found and h.id = m.job_id limit 1)))
      from {schema}.group_member m where m.group_id = g.id))
    from {schema}.job_group g where g.id = wanted and g.finished_at is null);
  end case;
end
$$;

-- In the source: returns about 4 MB of the requested rows, as pairs of id and row.
create or replace function {schema}.tenant_export(request jsonb) returns jsonb
  language plpgsql set enable_seqscan = off set jit = off as $$
declare
  id bigint;
  pairs jsonb[];
  bytes bigint := 0;
begin
  for id in select jsonb_array_elements_text(request -> 'ids') loop
    pairs := array_append(pairs, jsonb_build_array(id, {schema}.tenant_row(request ->> 'kind', id)));
    bytes := bytes + pg_column_size(pairs[cardinality(pairs)]);
    exit when bytes > 4000000;
  end loop;
  return jsonb_build_object('kind', request -> 'kind', 'rows', pairs);
end
$$;

create or replace function {schema}.tenant_new_id(kind text, old_id bigint) returns bigint language sql as $$
  select r.new_id from {schema}.tenant_move_row r where r.kind = $1 and r.old_id = $2
$$;

-- Counts a held event as fanned out, with one more job or none. No routing here has decided that, hence version 0.
create or replace function {schema}.tenant_note_fanout(bigint, timestamptz, subscription_id integer, job_id bigint)
  returns void language sql as $$
  delete from {schema}.fanout_failure f where f.seq = $1;
  insert into {schema}.fanout as f (seq, occurred_at, fanned_out_at, routing_version, subscription_ids, job_ids)
  values ($1, $2, now(), 0, array_remove(array[$3], null), array_remove(array[$4], null))
  on conflict (seq, occurred_at) do update set subscription_ids = f.subscription_ids || $3, job_ids = f.job_ids || $4
    where $3 is not null and $3 <> all(f.subscription_ids)
$$;

-- An endpoint of a plan file is in every database already. The caller binds the secrets to their new ids.
create or replace function {schema}.tenant_import_endpoint(copy jsonb) returns bigint language plpgsql as $$
declare
  n {schema}.endpoint := jsonb_populate_record(null::{schema}.endpoint, copy);
  s {schema}.endpoint_secret;
begin
  select a.endpoint_id into n.id from {schema}.applied a
    where jsonb_build_array(a.file, a.name) = copy -> 'planned' and a.endpoint_id is not null;
  if found then
    return n.id;
  end if;
  n.id := nextval('{schema_in_literal}.endpoint_id_seq');
  insert into {schema}.endpoint select n.*;
  insert into {schema}.endpoint_glob select distinct n.tenant, unnest(n.globs), n.id;
  insert into {schema}.tenant_move_row values ('headers', (copy ->> 'id')::bigint, n.id);
  for s in select * from jsonb_populate_recordset(null::{schema}.endpoint_secret, copy -> 'secrets') loop
    insert into {schema}.tenant_move_row values ('secret', s.id, nextval('{schema_in_literal}.endpoint_secret_id_seq'))
      returning new_id, n.id into s.id, s.endpoint_id;
    insert into {schema}.endpoint_secret select s.*;
  end loop;
  return n.id;
end
$$;

-- An event that was fanned out is held too, so that retention keeps it until its jobs arrive.
create or replace function {schema}.tenant_import_event(copy jsonb) returns bigint language plpgsql as $$
declare
  e {schema}.event := jsonb_populate_record(null::{schema}.event, copy);
begin
  e.data := (copy ->> 'data')::jsonb;
  e.seq := case when pg_current_xact_id() is not null then nextval('{schema_in_literal}.event_seq') end;
  insert into {schema}.event select e.*;
  insert into {schema}.tenant_move_row select 'fanned', (copy ->> 'seq')::bigint, e.seq where copy -> 'is_owed' = 'false';
  perform {schema}.tenant_hold_event(e);
  return e.seq;
end
$$;

-- The job gets its lane when it is released. Returns null for a delivery whose endpoint or event is gone.
create or replace function {schema}.tenant_import_job(copy jsonb) returns bigint language plpgsql as $$
declare
  j {schema}.job := jsonb_populate_record(null::{schema}.job, copy - '{lane_id,place}'::text[]);
  w {schema}.job_step;
  is_webhook boolean := copy ->> 'name' = 'webhook.delivery';
  is_listed boolean := j.origin = 'fanout' and not is_webhook;
begin
  select s.id into j.subscription_id from {schema}.subscription s where s.name = copy ->> 'name' and s.deleted_at is null;
  if not found then
    perform {schema}.refuse('PR007', 'kind', format('%s is not declared', copy ->> 'name'), 'Declare it, and repeat the move.');
  end if;
  j.id := nextval('{schema_in_literal}.job_id_seq');
  j.arguments := (copy ->> 'arguments')::jsonb;
  j.event_seq := {schema}.tenant_new_id('event', j.event_seq);
  if is_webhook then
    j.key := {schema}.tenant_new_id('endpoint', j.key::bigint);
  end if;
  if is_webhook and j.key is null or j.event_seq is null and j.event_occurred_at is not null then
    return null;
  end if;
  insert into {schema}.job select j.*;
  perform {schema}.tenant_note_fanout(j.event_seq, j.event_occurred_at, j.subscription_id, j.id) where is_listed;
  insert into {schema}.endpoint_fanout select j.id, max(r.new_id) from {schema}.tenant_move_row r
    where r.kind = 'endpoint' and r.old_id <= (copy ->> 'after_endpoint')::bigint having count(*) > 0;
  for w in select * from jsonb_populate_recordset(null::{schema}.job_step, copy -> 'steps') loop
    w.job_id := j.id;
    w.event_seq := {schema}.tenant_new_id('event', w.event_seq);
    insert into {schema}.job_step select w.*;
    continue when w.finished_at is not null or w.subject_hash is null;
    perform {schema}.await_type(w.type, greatest(w.due_at, now()));
    insert into {schema}.wait_call (subject_hash, first_job_id, last_job_id) values (w.subject_hash, j.id, j.id);
  end loop;
  return j.id;
end
$$;

-- The application may have added to the group here meanwhile. Members that have ended get unused ids.
create or replace function {schema}.tenant_import_group(copy jsonb) returns bigint language plpgsql as $$
declare
  g {schema}.job_group := jsonb_populate_record(null::{schema}.job_group, copy);
begin
  insert into {schema}.job_group as u (created_at, closed_at, tenant, name, type)
    values (g.created_at, g.closed_at, g.tenant, g.name, g.type)
    on conflict (tenant, name) do update set closed_at = coalesce(u.closed_at, g.closed_at), type = coalesce(u.type, g.type),
      finished_at = null, counts = null, awaited_job_id = null
    returning u.id into g.id;
  insert into {schema}.group_member
    select g.id, coalesce({schema}.tenant_new_id('job', (m ->> 0)::bigint), nextval('{schema_in_literal}.job_id_seq')),
      (m ->> 1)::{schema}.job_state, false
    from jsonb_array_elements(copy -> 'members') m;
  return g.id;
end
$$;

-- In the target: inserts those rows of an export that it lacks. Returns the old and new id of each.
create or replace function {schema}.tenant_import(export jsonb) returns jsonb
  language plpgsql set enable_seqscan = off set jit = off as $$
declare
  kind text := export ->> 'kind';
  pair record;
  id bigint;
  ids jsonb[];
begin
  for pair in select (p ->> 0)::bigint as old_id, p -> 1 as copy from jsonb_array_elements(export -> 'rows') p loop
    id := {schema}.tenant_new_id(kind, pair.old_id);
    if id is null and pair.copy <> 'null' then
      execute format('select %s.%I($1)', {schema_literal}, 'tenant_import_' || kind) into id using pair.copy;
      insert into {schema}.tenant_move_row select kind, pair.old_id, id where id is not null;
    end if;
    ids := array_append(ids, jsonb_build_array(pair.old_id, id));
  end loop;
  return to_jsonb(ids);
end
$$;

-- In the source: ends all that was copied, and the move. `jobs` has the old and new id of each job.
create or replace function {schema}.tenant_leave(plan jsonb) returns jsonb
  language plpgsql set enable_seqscan = off set jit = off as $$
declare
  m {schema}.tenant_move := {schema}.tenant_moving();
  moved record;
begin
  if m.id is distinct from (plan ->> 'id')::uuid then
    return null;
  end if;
  perform set_config('postrider.moving', 'on', true);
  with gone as (
    delete from {schema}.job_group g where g.finished_at is null and {schema}.tenant_moves(g.tenant, m.tenant, m.shard)
    returning g.id)
  delete from {schema}.group_member b using gone g where b.group_id = g.id;
  for moved in
    update {schema}.job j set last_error = format('moved to %s:%s', m.target, p ->> 1)
    from jsonb_array_elements(plan -> 'jobs') p where j.id = (p ->> 0)::bigint and p ->> 1 is not null returning j.id
  loop
    perform {schema}.cancel_unfinished(moved.id, null, now());
    delete from {schema}.endpoint_fanout x where x.job_id = moved.id;
  end loop;
  with gone as (
    delete from {schema}.fanout_failure f using {schema}.tenant_held_events() h where f.seq = h.seq returning f.*)
  insert into {schema}.fanout (seq, occurred_at, fanned_out_at, routing_version, skipped, subscription_ids, job_ids)
    select g.seq, g.occurred_at, now(), r.version, true, '{}', '{}' from gone g, {schema}.routing r;
  with gone as (
    delete from {schema}.endpoint n where {schema}.tenant_moves(n.tenant, m.tenant, m.shard)
      and not exists (select from {schema}.applied a where a.endpoint_id = n.id) returning n.id, n.tenant)
  delete from {schema}.lane l using gone g, {schema}.subscription s
    where s.name = 'webhook.delivery' and l.id = {schema}.lane_of(s.id, s.lane_by, g.tenant, g.id::text, false);
  update {schema}.lane l set held = null, held_reason = null, held_at = null, held_job_id = null, version = l.version + 1
    where l.held in ('blocked', 'parked') and {schema}.tenant_moves(l.tenant, m.tenant, m.shard);
  return {schema}.tenant_release(plan);
end
$$;
