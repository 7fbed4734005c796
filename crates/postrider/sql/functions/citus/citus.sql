-- On a Citus cluster, an event or job must be stored on the node that has its tenant's rows. So on
-- the coordinator, `citus_renew` replaces the application's functions, such as `record`, by ones
-- that call that node. `postrider citus install` sets this up. A call then takes this way:
--
--   on the coordinator  the replaced `record`, then `citus_send`
--   on the node         `citus_call`, then `citus_run`, then the real `record`
--
-- `citus_call` is the *router*, which `citus_distribute` creates. Citus sends its call to a node
-- only if it is alone in its statement and has constant arguments, so `citus_send` builds such a
-- statement. Otherwise Citus silently runs the call on the coordinator, which `citus_run` refuses.
--
-- All these functions run with the caller's role: for another role, Citus would open another
-- connection, and so another transaction.

-- On a node: runs a call, and returns its rows as a JSON array. `call` is the text of a function
-- call without the schema, such as `record('a.b', ...)`.
create or replace function {schema}.citus_run(tenant text, call text, out answer jsonb)
  language plpgsql as $$
declare
  shard bigint := {schema}.citus_shard(tenant);
begin
  if {schema}.citus_is_coordinator() then
    raise object_not_in_prerequisite_state using
      message = 'Citus did not send the call to the node of its tenant',
      hint = 'Call the function in a statement of its own. If that fails too, '
        'run `postrider citus install`.';
  elsif not exists (
      select from pg_dist_placement p
      join pg_dist_local_group g using (groupid)
      where p.shardid = shard) then
    raise serialization_failure using
      message = 'the tenant has moved to another node',
      hint = 'Repeat the transaction.';
  end if;

  -- Turns the notification of engines off. Citus commits in two phases, and a transaction that has
  -- notified cannot be prepared.
  perform set_config('postrider.wake', 'off', true);
  execute format('select jsonb_agg(r) from %s.%s r', {schema_literal}, call) into answer;
end
$$;

-- On the coordinator: runs a call on the tenant's node, and returns its rows.
create or replace function {schema}.citus_send(tenant text, call text, out answer jsonb)
  language plpgsql as $$
begin
  if {schema}.citus_shard(tenant) is null then
    raise exception using errcode = 'PR002', constraint = 'PR002', column = 'tenant',
      message = 'tenant: is missing', hint = 'On Citus, pass the value of the distribution column.';
  end if;

  execute format('select * from %s.citus_call(%L, %L)', {schema_literal}, tenant, call) into answer;
end
$$;

-- On the coordinator: sends each shard its part of a batch for `record_many` or `enqueue_many`.
-- Returns the answer for each element, with the element's `place` in the batch.
create or replace function {schema}.citus_send_many(function text, batch jsonb)
  returns table (place integer, answer jsonb) language plpgsql as $$
declare
  field text := case function when 'record_many' then 'events' else 'jobs' end;
  part record;
  answers jsonb;
begin
  -- The `case` asks for the length only of an array, because anything else would raise an error.
  if (case jsonb_typeof(batch)
      when 'array' then jsonb_array_length(batch) > 10000
      else true end) then
    raise exception using errcode = 'PR002', constraint = 'PR002', column = field,
      message = field || ': must be an array of at most 10000 objects';
  end if;

  -- One part for each shard. Any of its tenants routes the part there.
  for part in
    with element as (
      select e.*, coalesce(e.value ->> 'tenant', '') as tenant
      from jsonb_array_elements(batch) with ordinality e(value, nth)
    ),

    routed as materialized (
      select e.tenant, {schema}.citus_shard(e.tenant) as shard from element e group by e.tenant
    )

    select min(r.tenant) as tenant,
      jsonb_agg(e.value order by e.nth) as elements,
      array_agg(e.nth order by e.nth) as places
    from element e
    join routed r using (tenant)
    group by r.shard
    order by r.shard
  loop
    answers := {schema}.citus_send(part.tenant, format('%I(%L)', function, part.elements));

    -- `record_many` returns one row with an array, and `enqueue_many` one row for each job.
    return query select part.places[a.nth]::integer, a.value
      from jsonb_array_elements(case field when 'events' then answers -> 0 else answers end)
        with ordinality a(value, nth);
  end loop;
end
$$;

-- Replaces the application's functions on the coordinator by ones that route. Installing the
-- functions undoes this, so `migrate/finish.sql` calls it again. The replaced functions keep their
-- privileges.
--
-- On every node, it also lets whoever may use the schema call the helpers, because they add no
-- rights to the caller's.
create or replace function {schema}.citus_renew() returns void
  language plpgsql set search_path = pg_catalog, pg_temp as $$
declare
  routed record;
begin
  if {schema}.citus_router() is null then
    return;
  end if;

  -- Keeps Citus from repeating the following statements on the other nodes.
  perform set_config('citus.enable_ddl_propagation', 'off', true);
  grant execute on function {schema}.citus_call, {schema}.citus_router,
    {schema}.citus_is_coordinator, {schema}.citus_shard, {schema}.citus_run, {schema}.citus_send,
    {schema}.citus_send_many to public;

  -- Builds two texts for each function. `call` is the expression that sends its arguments to the
  -- node. `body`, from the list below, is the statement that turns the answer into the function's
  -- result. Its first %s stands for `call`, and a second for the list of the result's columns.
  for routed in
    select p.oid, t.name, t.body,
      case
        when t.name like '%many' then format('citus_send_many(%L, $1)', t.name)
        else (
          -- For a function `f` with two parameters, this gives
          -- `citus_send(tenant, concat(format('f(%L, %L', $1, $2), null, ')'))`.
          --
          -- For `enqueue`, the last three parameters, $15 to $17, take the place of that `null`.
          -- During a migration a node's `enqueue` may still lack them, so they are sent by name,
          -- and `concat` leaves out those that are null.
          select format('citus_send(tenant, concat(format(''%I(%s'', %s), %s, '')''))',
            t.name,
            string_agg('%L', ', '),
            string_agg('$' || n, ', '),
            case t.name when 'enqueue' then ''', headers => '' || quote_literal($15),
            '', expires_at => '' || quote_literal($16),
            '', expires_after => '' || quote_literal($17)' else 'null' end)
          from generate_series(1, p.pronargs - 3 * (t.name = 'enqueue')::integer) n)
      end as call
    from (values
      ('record', 'return %s ->> 0'),
      ('lock_key', 'return %s ->> 0'),
      ('cancel_job', 'return %s ->> 0'),
      ('close_group', 'perform %s'),
      ('cancel_group', 'return %s ->> 0'),
      ('enqueue',
        'select * into job_id, result from jsonb_to_recordset(%s) r(job_id bigint, result text)'),
      ('record_many', 'return array(select (r.answer ->> 0)::uuid from %s r order by r.place)'),
      ('enqueue_many',
        'return query select r.place, (r.answer ->> ''job_id'')::bigint, '
        'r.answer ->> ''result'' from %s r order by 1'),
      ('find_job', 'return %s ->> 0'),
      ('set_schedule', 'return %s ->> 0'),
      ('delete_schedule', 'return %s ->> 0'),
      ('list_schedules', 'return query select * from jsonb_to_recordset(%s) r%s'),
      ('job_log', 'return query select * from jsonb_to_recordset(%s) r%s'),
      ('job_details', 'return query select * from jsonb_to_recordset(%s) r%s'),
      ('job_status', 'return query select * from jsonb_to_recordset(%s) r%s'),
      ('group_status', 'return query select * from jsonb_to_recordset(%s) r%s')
    ) t(name, body)
    join pg_proc p on p.proname = t.name and p.pronamespace = {schema_literal}::regnamespace
    where {schema}.citus_is_coordinator()
  loop
    -- Keeps the function's parameters and result, and replaces its body. The `ltrim` turns a result
    -- `TABLE(...)` into the list of columns for the body's second %s.
    execute format('create or replace function %s.%I(%s) returns %s language plpgsql
        set search_path = pg_catalog, pg_temp set datestyle = iso set intervalstyle = iso_8601 as %L',
      {schema_literal}, routed.name, pg_get_function_arguments(routed.oid),
      pg_get_function_result(routed.oid),
      format('begin ' || routed.body || '; end', {schema_literal} || '.' || routed.call,
        ltrim(pg_get_function_result(routed.oid), 'TABLE')));
  end loop;
end
$$;

-- Returns the distributed table by whose shards calls are routed: `wanted` if that is given, and
-- otherwise any table, provided that all are in one colocation group. Once calls are routed, the
-- table must be in the group that is in use. Refuses if there is no such table, or routing by it
-- would not work.
create or replace function {schema}.citus_choose(wanted text) returns regclass
  language plpgsql as $$
declare
  -- The colocation group of `citus_call`, or null before the installation.
  in_use integer := (
    select o.colocationid
    from pg_dist_object o
    join pg_dist_partition p using (colocationid)
    where o.classid = 'pg_proc'::regclass and o.objid = {schema}.citus_router()
    limit 1);

  -- One table of each possible group. 'h' means distributed by hash.
  tables regclass[] := array(
    select distinct on (p.colocationid) p.logicalrelid
    from pg_dist_partition p
    where p.partmethod = 'h'
      and (wanted is null or p.logicalrelid = to_regclass(wanted))
      and coalesce(p.colocationid = in_use, true));
begin
  if tables = '{}' then
    perform {schema}.refuse('PR002', 'table', 'table: ' || coalesce(wanted || ' is not', 'none is')
        || case when in_use is null then ' distributed by a column'
          else ' colocated with the tables that route events' end,
      'Distribute your tables by their tenant, with create_distributed_table.');
  elsif cardinality(tables) > 1 then
    perform {schema}.refuse('PR002', 'table',
      format('table: %s are not colocated', array_to_string(tables[:5], ', ')),
      'Name one that is distributed by tenant, with --table.');
  -- Some shard has several placements, or is on the coordinator (group 0) or a node without
  -- metadata.
  elsif exists (
      select from pg_dist_shard s
      join pg_dist_placement p using (shardid)
      join pg_dist_node n using (groupid)
      where s.logicalrelid = tables[1] and n.noderole = 'primary'
      group by s.shardid
      having count(*) > 1 or bool_or(n.groupid = 0 or not n.metadatasynced)) then
    perform {schema}.refuse('PR002', 'table',
      format('table: each shard of %s must be on one worker that has metadata', tables[1]),
      'Use citus_drain_node on the coordinator, start_metadata_sync_to_all_nodes, '
      'and a replication factor of 1.');
  elsif exists (select from {schema}.watch) then
    perform {schema}.refuse('PR002', 'table', 'tables on the coordinator are watched',
      'Remove the watches with `postrider unwatch`, and call record instead.');
  end if;

  return tables[1];
end
$$;

-- Creates `citus_call` on every node, colocated with the table `relation`. Does nothing if that was
-- done before. The parameter `tenant` gets the type of the table's distribution column.
create or replace function {schema}.citus_distribute(relation regclass) returns void
  language plpgsql set search_path = pg_catalog, pg_temp as $$
begin
  if exists (
      select from pg_dist_object o
      join pg_dist_partition p using (colocationid)
      where o.classid = 'pg_proc'::regclass and o.objid = {schema}.citus_router()
        and o.force_delegation) then
    return;
  end if;

  drop function if exists {schema}.citus_call;
  execute format('create function %s.citus_call(tenant %s, call text) returns jsonb language plpgsql
      set search_path = pg_catalog, pg_temp as %L', {schema_literal},
    (select a.atttypid::regtype from pg_dist_partition p
      join pg_attribute a on a.attrelid = p.logicalrelid
      where p.logicalrelid = relation
        and a.attname = column_to_column_name(p.logicalrelid, p.partkey)),
    format('begin return %s.citus_run($1::text, $2); end', {schema_literal}));

  -- Citus picks the node by the first argument. `force_delegation` has it send the call there
  -- inside a transaction too.
  perform create_distributed_function({schema}.citus_router(), '$1', relation::text,
    force_delegation => true);
end
$$;

-- On a node: returns up to ten *strays*, which are tenants that have endpoints, schedules or jobs
-- here, while their shard is on another node. Reads 1,000 of each. The endpoints of a plan file and
-- the jobs of ticks do not count, because every node has them.
create or replace function {schema}.citus_strays() returns setof text language plpgsql as $$
declare
  candidate text;
  shard bigint;
  strays integer := 0;
begin
  if {schema}.citus_router() is null or ({schema}.tenant_moving()).id is not null then
    return;
  end if;

  for candidate in
    (select n.tenant::text from {schema}.endpoint n
     where not exists (select from {schema}.applied a where a.endpoint_id = n.id) limit 1000)
    union
    (select c.tenant::text from {schema}.schedule c limit 1000)
    union
    select j.tenant::text from (select * from {schema}.job order by id limit 1000) j
    where j.tick_at is null and {can_move(row => j)}
  loop
    begin
      shard := {schema}.citus_shard(nullif(candidate, ''));
    exception when data_exception or object_not_in_prerequisite_state then
      continue; -- no call is routed for this tenant
    end;

    if shard is not null and not exists (
        select from pg_dist_placement p join pg_dist_local_group g using (groupid)
        where p.shardid = shard) then
      return next to_json(candidate)::text;
      strays := strays + 1;
      exit when strays = 10;
    end if;
  end loop;
end
$$;

-- Returns what is wrong with the routing, each fault with the `name` of what it concerns:
--
--   citus           a distributed table whose changes could commit without their events
--   citus_unserved  a node, while no process serves the nodes
--   citus_stray     on a node: one of `citus_strays`
create or replace function {schema}.citus_faults() returns table (fault text, name text)
  language plpgsql as $$
begin
  if not {schema}.citus_is_coordinator() then
    return query select 'citus_stray', s from {schema}.citus_strays() s;
  -- Calls are not routed at all. The original `record_many` is a security definer and its
  -- replacement is not, so `prosecdef` shows that the original is in place.
  elsif (
      select p.prosecdef from pg_proc p
      where p.oid = '{schema_in_literal}.record_many(jsonb)'::regprocedure) then
    return query select distinct 'citus', s.logicalrelid::text
      from pg_dist_shard s
      join pg_dist_placement p using (shardid)
      where p.groupid <> 0
      order by 2 limit 5;
  elsif not exists (select from {schema}.fleet_process p where p.expires_at > now()) then
    return query select distinct 'citus_unserved', 'node-' || n.groupid
      from pg_dist_node n
      where n.groupid <> 0
      order by 2 limit 5;
  end if;
end
$$;
