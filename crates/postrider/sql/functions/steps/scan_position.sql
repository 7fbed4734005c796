-- Reads the queues `wait_feed`, `wait_call` and `group_call`, from which engines learn which waits
-- and groups to check. Their rows are deleted as soon as they are handled. An old snapshot keeps
-- those rows in the indexes, and a plain `order by id limit n` would then scan all of them.
--
-- For each queue, `scan_position` stores the *unhandled set*: the ids that its rows may still have.
-- A reader scans only the ranges of that set. One transaction at a time works on a queue, and
-- removes the ids of the rows that it has deleted from the set. The id of a row that commits late
-- is still in the set, so no full scan is ever needed.
--
-- For example, if the rows 1 to 9 were handled except for 4, which has not committed yet, the set
-- has 4 and all ids from 10 on.
--
-- A changed set is stored as a new row. After updates, each reader would have to pass over the old
-- row versions.

-- Returns the unhandled set of a queue.
create or replace function {schema}.unhandled_set(queue text) returns int8multirange
  language plpgsql stable security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  stored int8multirange := (
    select p.unhandled
    from {schema}.scan_position p
    where p.queue = unhandled_set.queue
    order by p.id desc
    limit 1);
  next_id bigint :=
    pg_sequence_last_value(format('%s.%s_id_seq', {schema_literal}, queue)::regclass) + 1;
begin
  -- The stored set is valid only if it contains all future ids. Logical replication copies the set
  -- but not the sequence, which then draws handled ids again. In that case, and if no set is
  -- stored, all ids count as unhandled.
  return case when stored @> int8range(next_id, null) then stored else '{[0,)}' end;
end
$$;

-- Returns the ranges of the unhandled set above the id `after`, in ascending order. The last one
-- ends at the largest bigint.
create or replace function {schema}.unhandled_ranges(queue text, after bigint)
  returns table (first_id bigint, last_id bigint) language sql stable as $$
  select lower(r), coalesce(upper(r) - 1, 9223372036854775807)
  from unnest({schema}.unhandled_set(queue) * int8multirange(int8range(after + 1, null))) r
$$;

-- Returns the first rows of `wait_feed`, in the order of their ids.
create or replace function {schema}.next_wait_feeds(rows_max integer)
  returns setof {schema}.wait_feed language sql stable as $$
  select f.*
  from {schema}.unhandled_ranges('wait_feed', 0) r
  cross join lateral (
    select *
    from {schema}.wait_feed f
    where f.id between r.first_id and r.last_id
    order by f.id
    limit rows_max) f
  limit rows_max
$$;

-- Returns the first wake-ups of waits that are due by `due_by`, in the order of their ids.
-- `is true` keeps the planner from reading the index on the due time.
create or replace function {schema}.next_wait_calls(rows_max integer, due_by timestamptz)
  returns setof {schema}.wait_call language sql stable as $$
  select c.*
  from {schema}.unhandled_ranges('wait_call', 0) r
  cross join lateral (
    select *
    from {schema}.wait_call c
    where c.id between r.first_id and r.last_id and (c.due_at <= due_by) is true
    order by c.id
    limit rows_max) c
  limit rows_max
$$;

-- Returns the first wake-ups of groups above the id `after`, in the order of their ids.
create or replace function {schema}.next_group_calls(rows_max integer, after bigint)
  returns setof {schema}.group_call language sql stable as $$
  select c.*
  from {schema}.unhandled_ranges('group_call', after) r
  cross join lateral (
    select *
    from {schema}.group_call c
    where c.id between r.first_id and r.last_id
    order by c.id
    limit rows_max) c
  limit rows_max
$$;

-- Returns the set `unhandled` without its ranges that have no row. An insert that rolls back leaves
-- such a range behind, because its id is never handled.
--
-- A range may also look empty because its row has not committed yet. But an insert locks the table
-- before it draws an id, so that is impossible while no other transaction holds that lock. The set
-- is returned unchanged if another transaction does. It is also unchanged above READ COMMITTED,
-- where the caller's snapshot may be older than the check of the locks.
create or replace function {schema}.without_gaps(queue text, unhandled int8multirange)
  returns int8multirange language plpgsql as $$
declare
  queue_table regclass := format('%s.%I', {schema_literal}, queue);
  occupied int8multirange;
begin
  if current_setting('transaction_isolation') <> 'read committed'
    or exists (
      select
      from pg_locks l
      join pg_database d on d.oid = l.database and d.datname = current_database()
      where l.relation = queue_table
        and l.mode = 'RowExclusiveLock'
        and l.pid is distinct from pg_backend_pid())
  then
    return unhandled;
  end if;

  -- Keeps the last range, which has the future ids, and each range that has a row. `$1` is the set,
  -- and `%s` is the queue's table.
  execute format('select range_agg(r) from unnest($1) r where upper_inf(r)
      or (select true from %s q where q.id >= lower(r) and q.id < upper(r) order by q.id limit 1)',
      queue_table)
    into occupied
    using unhandled;

  return occupied;
end
$$;

-- Removes the `ids` of deleted rows from a queue's unhandled set. The caller holds the queue's
-- advisory lock.
create or replace function {schema}.note_handled(queue text, ids bigint[]) returns void
  language plpgsql set plan_cache_mode = force_generic_plan as $$
declare
  remaining int8multirange;
begin
  if coalesce(ids, '{}') = '{}' then
    return;
  end if;

  remaining := {schema}.unhandled_set(queue)
    - (select range_agg(int8range(id, id + 1)) from unnest(ids) id);

  -- Each range costs every reader a probe, so more than 16 are worth a cleanup.
  if (select count(*) from unnest(remaining)) > 16 then
    remaining := {schema}.without_gaps(queue, remaining);
  end if;

  delete from {schema}.scan_position p
    where p.ctid = (
      select newest.ctid
      from {schema}.scan_position newest
      where newest.queue = note_handled.queue
      order by newest.id desc
      limit 1);
  insert into {schema}.scan_position (queue, unhandled) values (note_handled.queue, remaining);
end
$$;
