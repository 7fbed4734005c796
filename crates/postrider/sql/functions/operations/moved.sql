-- Recognizes a database that was moved to another server or loaded only in part, and repairs what
-- it can. This is not about the move of one tenant, which `functions/moves` implements.
--
-- Logical replication copies no sequence, so numbers would be drawn twice. A dump keeps the other
-- server's transaction ids in the relays' checkpoints. A schema-only dump lacks the rows of the
-- one-row tables, which `migrate/begin.sql` restores.
--
-- The doctor calls `move_faults`, and a migration calls `repair_move`.

-- Returns the highest value of the indexed column `name` in the partitioned table `parent`. With
-- `days_max`, it reads only the default partition and that many of the newest days that have rows,
-- which takes few locks.
create or replace function {schema}.highest_of(parent text, name text, days_max integer)
  returns bigint language plpgsql as $$
declare
  partition_name text;
  value bigint;
  highest bigint;
begin
  for partition_name in
    select parent || '_default'
    union all
    (select p.name
     from {schema}.partitions_of(parent) p
     where pg_relation_size(to_regclass(format('%s.%I', {schema_literal}, p.name))) > 0
     order by p.day desc
     limit days_max)
  loop
    begin
      execute format('select max(%I) from %s.%I', name, {schema_literal}, partition_name)
        into value;
    exception when undefined_table then
      -- Retention has just dropped the partition.
      continue;
    end;

    highest := greatest(highest, value);
  end loop;

  return highest;
end
$$;

-- Returns the highest number from `sequence` to which rows still refer, although its own row may be
-- gone. Such a number must not be drawn again: a new endpoint, for example, would show the
-- deliveries of a deleted one. Reads whole tables. Returns null for a sequence that is not listed.
create or replace function {schema}.highest_referred(sequence name) returns bigint
  language sql as $$
  select case sequence
    -- An endpoint's id is the key of its deliveries, and of its rows in `routing_history`. Those
    -- rows have null as their subscription below.
    when 'endpoint_id_seq' then (
      select max(k.key::bigint)
      from (
        select j.key, j.subscription_id from {schema}.job j
        union
        select h.key, h.subscription_id from {schema}.job_history h
        union
        select r.key, null from {schema}.routing_history r where r.source = 'endpoint') k
      where k.key ~ '^[0-9]{1,18}$'
        and (k.subscription_id is null or k.subscription_id in (
          select s.id from {schema}.subscription s where s.name = 'webhook.delivery')))

    when 'replay_id_seq' then (select max(r.replay_id) from {schema}.replay_job r)

    when 'listing_seq' then greatest(
      (select max(x.id) from {schema}.listed_event x),
      (select max(s.listed_up_to) from {schema}.job_step s))

    when 'event_seq' then (select max(s.event_seq) from {schema}.job_step s)

    when 'job_id_seq' then greatest(
      (select max(u.job_id) from {schema}.unique_key u),
      -- A tenant's move draws places from this sequence that are no job's id.
      (select max(j.place) from {schema}.job j where j.event_seq is null),
      (select max(s.job_id) from {schema}.job_step s),
      -- `job_id > 0` is always true. It is the predicate of the index group_member_of_job.
      (select max(m.job_id) from {schema}.group_member m where m.job_id > 0),
      (select max(a.job_id) from {schema}.job_attempt a),
      (select max(id) from {schema}.fanout f, unnest(f.job_ids) id))
  end
$$;

-- Returns the sequences that would draw a number which is already stored, each with the highest
-- stored number. With `days_max` the check is quick: it reads only that many days of events and
-- finished jobs, and no references. If `days_max` is null, it reads all rows.
create or replace function {schema}.sequences_behind(days_max integer)
  returns table (sequence regclass, highest bigint) language plpgsql as $$
declare
  candidate record;
begin
  -- Each sequence of the schema, with the column that owns it if there is one.
  for candidate in
    select s.oid::regclass as sequence,
      s.relname as name,
      d.refobjid::regclass as relation,
      a.attname
    from pg_class s
    left join pg_depend d
      on d.classid = 'pg_class'::regclass and d.objid = s.oid and d.deptype in ('a', 'i')
    left join pg_attribute a on a.attrelid = d.refobjid and a.attnum = d.refobjsubid
    where s.relnamespace = {schema_literal}::regnamespace
      and s.relkind = 'S'
      -- Skips the sequences that are not compared with stored ids.
      and s.relname not in (
        'batched_count', 'failure_count', 'inbox_floor', 'lease_token_seq', 'watch_id_seq')
    order by s.relname
  loop
    sequence := candidate.sequence;
    highest := null;

    if candidate.name = 'event_seq' then
      highest := {schema}.highest_of('event', 'seq', days_max);
    elsif candidate.name = 'job_id_seq' then
      highest := greatest(
        (select max(j.id) from {schema}.job j),
        {schema}.highest_of('job_completed', 'id', days_max),
        {schema}.highest_of('job_discarded', 'id', days_max));
    elsif candidate.attname is not null then
      execute format('select max(%I) from %s', candidate.attname, candidate.relation) into highest;
    end if;

    if days_max is null then
      highest := greatest(highest, {schema}.highest_referred(candidate.name));
    end if;

    -- The sequence is read last, so that a row which is being added cannot be ahead of it.
    if highest > coalesce(pg_sequence_last_value(sequence), 0) then
      return next;
    end if;
  end loop;
end
$$;

-- Returns up to ten tenants that have moved to another database, and yet have got events or jobs
-- here within the last day. Each line names the tenant and its new database. Reads the newest
-- 10,000 events and jobs. Moves of Citus shards are left out, because a node refuses such writes.
create or replace function {schema}.tenants_left_behind() returns setof text
  language plpgsql stable as $$
begin
  if not exists (
    select
    from {schema}.tenant_move m
    where m.finished_at is not null and not m.is_target and m.shard is null)
  then
    return;
  end if;

  -- `%1$s` is the schema, and `$1` the time a day ago. `execute` plans the query with that value,
  -- so that it locks only the newest partitions.
  return query execute format($query$
    with last_move as (
      select distinct on (m.tenant_hash) m.* from %1$s.tenant_move m
      order by m.tenant_hash, m.started_at desc
    ), written as (
      (select e.tenant::text, e.occurred_at as at from %1$s.event e
       where e.occurred_at > $1 order by e.seq desc limit 10000)
      union all
      select j.tenant::text, j.created_at
      from (select * from %1$s.job order by id desc limit 10000) j
      where j.origin = 'enqueue' and j.tick_at is null and j.created_at > $1
    )
    select concat(to_json(w.tenant), ' to ', m.target)
    from (select tenant, max(at) as at from written group by tenant) w
    join last_move m on m.tenant_hash = sha256(convert_to(w.tenant, 'UTF8'))
    where not m.is_target and m.shard is null and w.at > m.finished_at
    order by 1 limit 10$query$, {schema_literal})
    using now() - interval '1 day';
end
$$;

-- Returns what is wrong after a move or a load, for the doctor. The `fault` is one of:
--
--   'sequence'           the sequence is behind
--   'row'                the table lacks its only row
--   'watch', 'adoption'  the table has the triggers of a watch or an adoption that is not stored
--   'tenant'             a tenant's move is unfinished
--   'tenant_late'        that move began over an hour ago
--   'tenant_left'        a tenant that has moved away still writes here
--   'public'             every role may call functions that run with their owner's rights
--
-- `citus_faults` adds the faults of a Citus cluster.
create or replace function {schema}.move_faults() returns table (fault text, name text)
  language sql security definer
  set search_path = pg_catalog, pg_temp set jit = off set lock_timeout = '1s' as $$
  select 'sequence', c.relname::text
  from {schema}.sequences_behind(days_max => 2) s
  join pg_class c on c.oid = s.sequence

  union all

  select 'row', t.name
  from (
    values
      ('setting', exists (select from {schema}.setting)),
      ('routing', exists (select from {schema}.routing)),
      ('access_key', exists (select from {schema}.access_key))) t(name, has_row)
  where not t.has_row

  union all

  select distinct u.kind, u.relation::text from {schema}.unlisted_triggers() u

  union all

  select * from {schema}.citus_faults()

  union all

  select case when m.started_at < now() - interval '1 hour' then 'tenant_late' else 'tenant' end,
    format('%s from %s to %s', to_json(m.tenant), m.source, m.target)
  from {schema}.tenant_move m
  where m.finished_at is null

  union all

  select 'tenant_left', t from {schema}.tenants_left_behind() t

  union all

  select 'public', {schema_literal}
  where exists (
    select
    from pg_proc p
    where p.pronamespace = {schema_literal}::regnamespace
      and p.prosecdef
      and p.prorettype <> 'trigger'::regtype
      and has_function_privilege('public', p.oid, 'execute'))
$$;

-- Advances the sequences that are behind, and discards the relays' checkpoints from another server.
-- Returns one line for each repair. `migrate/repair.sql` calls it.
create or replace function {schema}.repair_move() returns setof text
  language plpgsql set search_path = pg_catalog, pg_temp set timezone = 'UTC' as $$
declare
  -- The quick check reads two days. Only if it finds something are all rows read.
  is_behind boolean := exists (select from {schema}.sequences_behind(days_max => 2));
begin
  if is_behind then
    return query
      select format('advanced the sequence %s to %s', s.sequence, setval(s.sequence, s.highest))
      from {schema}.sequences_behind(days_max => null) s;

    -- Forgets which ids of `wait_feed`, `wait_call` and `group_call` were handled. If such a table
    -- is empty, its sequence is not advanced, and will return those ids again.
    delete from {schema}.scan_position;

    -- Advances the inbox's first day, because events older than the retention may have been applied
    -- and their inbox rows deleted. The sequence stores that day as a number of days since 1970.
    perform setval(
        '{schema_in_literal}.inbox_floor',
        greatest(first_day.last_value, (now() - s.inbox_retention)::date - date '1970-01-01'))
      from {schema}.inbox_floor first_day, {schema}.setting s;
  end if;

  -- If a sequence was behind, the database has come from another server, and so have all its
  -- checkpoints. Otherwise only those that name a future transaction are discarded.
  {discard_checkpoints(is_foreign => is_behind)};
  if found then
    return next 'discarded a relay''s checkpoint from another server';
  end if;
end
$$;
