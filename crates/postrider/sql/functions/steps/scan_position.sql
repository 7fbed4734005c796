-- Reads the queues `wait_feed`, `wait_call` and `group_call` without passing over their deleted
-- rows, which an open snapshot keeps in the indexes.
--
-- One transaction at a time works on a queue, and takes the ids that it has deleted out of a stored
-- set. A row that commits late is still in that set, so nothing needs a full scan. The set is
-- replaced by a new row and not updated, because finding an updated row means reading its old
-- versions.

-- Returns the ids that a queue's rows may have.
create or replace function {schema}.unhandled_set(queue text) returns int8multirange
  language plpgsql stable security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  stored int8multirange := (
    select p.unhandled from {schema}.scan_position p where p.queue = unhandled_set.queue
    order by p.id desc limit 1);
  next_id bigint :=
    pg_sequence_last_value(format('%s.%s_id_seq', {schema_literal}, queue)::regclass) + 1;
begin
  -- Logical replication copies the set but not the sequence, which then draws handled ids again.
  return case when stored @> int8range(next_id, null) then stored else '{[0,)}' end;
end
$$;

-- Returns the `unhandled_set` as ranges in ascending order, from the id after `after`.
create or replace function {schema}.unhandled_ranges(queue text, after bigint)
  returns table (first_id bigint, last_id bigint) language sql stable as $$
  select lower(r), coalesce(upper(r) - 1, 9223372036854775807)
  from unnest({schema}.unhandled_set(queue) * int8multirange(int8range(after + 1, null))) r
$$;

create or replace function {schema}.next_wait_feeds(rows_max integer)
  returns setof {schema}.wait_feed language sql stable as $$
  select f.* from {schema}.unhandled_ranges('wait_feed', 0) r cross join lateral (
    select * from {schema}.wait_feed f where f.id between r.first_id and r.last_id
    order by f.id limit rows_max) f
  limit rows_max
$$;

-- `is true` keeps the planner from reading the index on the due time.
create or replace function {schema}.next_wait_calls(rows_max integer, due_by timestamptz)
  returns setof {schema}.wait_call language sql stable as $$
  select c.* from {schema}.unhandled_ranges('wait_call', 0) r cross join lateral (
    select * from {schema}.wait_call c
    where c.id between r.first_id and r.last_id and (c.due_at <= due_by) is true
    order by c.id limit rows_max) c
  limit rows_max
$$;

create or replace function {schema}.next_group_calls(rows_max integer, after bigint)
  returns setof {schema}.group_call language sql stable as $$
  select c.* from {schema}.unhandled_ranges('group_call', after) r cross join lateral (
    select * from {schema}.group_call c where c.id between r.first_id and r.last_id
    order by c.id limit rows_max) c
  limit rows_max
$$;

-- Returns a set without the empty ranges that rollbacks have left. An insert locks the table before
-- it draws an id, so while nobody else has that lock, no row can appear below a handled one.
create or replace function {schema}.without_gaps(queue text, unhandled int8multirange)
  returns int8multirange language plpgsql as $$
declare
  queue_table regclass := format('%s.%I', {schema_literal}, queue);
  filled int8multirange;
begin
  if current_setting('transaction_isolation') <> 'read committed' or exists (
    select from pg_locks l join pg_database d on d.oid = l.database
      and d.datname = current_database()
    where l.relation = queue_table and l.mode = 'RowExclusiveLock'
      and l.pid is distinct from pg_backend_pid())
  then
    return unhandled;
  end if;

  execute format('select range_agg(r) from unnest($1) r where upper_inf(r)
      or (select true from %s q where q.id >= lower(r) and q.id < upper(r) order by q.id limit 1)',
        queue_table)
    into filled using unhandled;
  return filled;
end
$$;

-- Notes that rows of a queue were deleted. The caller holds the queue's advisory lock.
create or replace function {schema}.note_handled(queue text, ids bigint[]) returns void
  language plpgsql set plan_cache_mode = force_generic_plan as $$
declare
  remaining int8multirange;
begin
  if coalesce(ids, '{}') = '{}' then
    return;
  end if;

  remaining := {schema}.unhandled_set(queue) - (select range_agg(int8range(id, id + 1))
    from unnest(ids) id);
  if (select count(*) from unnest(remaining)) > 16 then
    remaining := {schema}.without_gaps(queue, remaining);
  end if;

  delete from {schema}.scan_position p
    where p.ctid = (select n.ctid from {schema}.scan_position n where n.queue = note_handled.queue
      order by n.id desc limit 1);
  insert into {schema}.scan_position (queue, unhandled) values (note_handled.queue, remaining);
end
$$;
