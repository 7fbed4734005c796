-- In the source database of a tenant's move: reads the tenant's rows, for `tenant_import.sql` to
-- insert in the target. Nothing changes them once the tenant has switched. The command calls
-- `tenant_export_next`, at the end of this file, until all are copied.
--
-- An *export* is a JSON object with `rows` of one `kind`. Each row is a pair of its id and its
-- *copy*, and the id is null where nothing refers to the row. In a copy, a JSON column goes as
-- text, so that a JSON null stays distinct from an SQL null.
--
-- The parameter `m` is the move's row. `tenant_hold.sql` lists the steps of a move.

-- Returns whether a finished job of the moving tenant goes with it.
create or replace function {schema}.tenant_history_moves(h {schema}.job_history) returns boolean
  language sql stable as $$
  select {can_move(row => h)}
    and {reason_of(job => h)} is distinct from 'moved'
    and {schema}.tenant_subscription_moves(h.subscription_id)
$$;

-- Returns a job's error as its copy gets it. If one call of a handler had several jobs, its error
-- may quote other tenants, whose erasure would not find it in the target. Such an error is
-- replaced. It is recognized by the member `neighbours` in its attempt's report.
create or replace function {schema}.tenant_error(job_id bigint, error text) returns text
  language plpgsql stable as $$
begin
  if tenant_error.error is not null and exists (
      select from {schema}.job_attempt a
      where a.job_id = tenant_error.job_id and a.error = tenant_error.error
        and a.report ? 'neighbours') then
    return '[left behind with its batch]';
  end if;
  return error;
end
$$;

-- Returns the copy of a job, finished or not, with its attempts, steps and log. Returns null if the
-- job is gone or does not move.
create or replace function {schema}.tenant_job_row(wanted bigint) returns jsonb
  language plpgsql as $$
declare
  copy jsonb := coalesce(
    -- An unfinished job moves only if it is held.
    (select to_jsonb(j) || jsonb_build_object(
        'arguments', j.arguments::text,
        'idempotency_key',
          {schema}.job_idempotency_key(j.idempotency_key, j.origin, j.id, j.created_at),
        'after_endpoint',
          (select x.after_endpoint_id from {schema}.endpoint_fanout x where x.job_id = j.id))
      from {schema}.job j
      where j.id = wanted
        and j.due_at > {schema}.tenant_horizon()
        and {schema}.tenant_subscription_moves(j.subscription_id)),

    (select to_jsonb(h) || jsonb_build_object(
        'arguments', h.arguments::text,
        'output', h.output::text,
        'idempotency_key',
          {schema}.job_idempotency_key(h.idempotency_key, h.origin, h.id, h.created_at))
      from {schema}.job_history h
      where h.id = wanted and {schema}.tenant_history_moves(h)
      limit 1));
begin
  -- Adds the job's other rows. If `copy` is null, so is the result.
  return copy || jsonb_build_object(
    'name', (
      select s.name from {schema}.subscription s
      where s.id = (copy ->> 'subscription_id')::integer),
    'last_error', {schema}.tenant_error(wanted, copy ->> 'last_error'),
    'attempts', array(
      select to_jsonb(a) || case when a.report ? 'neighbours'
        then jsonb_build_object('error', {schema}.tenant_error(wanted, a.error), 'report', null)
        else '{}' end
      from {schema}.job_attempt a
      where a.job_id = wanted),
    'steps', array(select t from {schema}.job_step t where t.job_id = wanted),
    'log', array(
      select to_jsonb(e) || jsonb_build_object('data', e.data::text)
      from {schema}.log_entry e
      where e.job_id = wanted));
end
$$;

-- Returns the copy of an event, with its fan-out, its idempotency keys, and its rows in the inboxes
-- of `consumers`.
create or replace function {schema}.tenant_event_row(e {schema}.event, consumers text[])
  returns jsonb language plpgsql as $$
declare
  fanout jsonb := (
    select to_jsonb(f) || jsonb_build_object('names', array(
      select s.name from {schema}.subscription s
      where s.id = any(f.subscription_ids) and s.deleted_at is null))
    from {schema}.fanout f
    where f.seq = e.seq and f.occurred_at = e.occurred_at);
  data text := e.data;
begin
  -- The payload goes as text, so it is not converted with the row.
  e.data := null;
  return to_jsonb(e) || jsonb_build_object(
    'data', data,
    'fanout', fanout,
    'is_owed', fanout is null,
    'record_keys', array(
      select k from {schema}.record_key k where k.occurred_at = e.occurred_at and k.seq = e.seq),
    'inbox', array(
      select i from {schema}.inbox i
      where consumers <> '{}' and i.consumer = any(consumers) and i.id = e.id));
end
$$;

-- Returns the names of the consumers that have an inbox. Unlike `select distinct`, the recursion
-- jumps from each name to the next in the index.
create or replace function {schema}.tenant_inbox_consumers() returns text[]
  language sql stable as $$
  with recursive found(name) as (
    select min(i.consumer) from {schema}.inbox i
    union all
    select (select min(i.consumer) from {schema}.inbox i where i.consumer > f.name)
    from found f
    where f.name is not null
  )

  select array(select f.name::text from found f where f.name is not null)
$$;

-- Returns the copy of a row of any kind that has ids, except an event. Returns null if the row is
-- gone or does not move.
create or replace function {schema}.tenant_row(kind text, wanted bigint) returns jsonb
  language plpgsql as $$
begin
  case kind
    when 'job' then
      return {schema}.tenant_job_row(wanted);

    when 'group' then
      return (select to_jsonb(g) from {schema}.job_group g where g.id = wanted);

    -- `planned` has the file and the name of an endpoint that a plan file has created.
    when 'endpoint' then
      return (
        select to_jsonb(n) || jsonb_build_object(
          'secrets', array(
            select s from {schema}.endpoint_secret s where s.endpoint_id = n.id order by s.id),
          'planned', (
            select array[a.file, a.name] from {schema}.applied a where a.endpoint_id = n.id))
        from {schema}.endpoint n
        where n.id = wanted);

    when 'former_endpoint' then
      return (select to_jsonb(f) from {schema}.former_endpoint f where f.id = wanted);

    when 'schedule' then
      return (
        select to_jsonb(c) || jsonb_build_object('arguments', c.arguments::text)
        from {schema}.schedule c
        where c.id = wanted and c.cron is not null);

    when 'lane' then
      return (
        select to_jsonb(l) || jsonb_build_object(
          'name', s.name,
          'held_reason', {schema}.tenant_error(l.held_job_id, l.held_reason))
        from {schema}.lane l
        join {schema}.subscription s on s.id = l.subscription_id
        where l.id = wanted and s.deleted_at is null and s.lane_by <> 'subscription');
  end case;
end
$$;

-- Returns the pairs of id and copy for as many of these `ids` as fit into about 4 MB. The ids must
-- be ascending. A row that is gone or does not move has null as its copy.
create or replace function {schema}.tenant_rows(kind text, ids bigint[]) returns jsonb[]
  language plpgsql as $$
declare
  consumers text[] := case when kind = 'event' then {schema}.tenant_inbox_consumers() end;
  id bigint;
  next_event {schema}.event;
  events no scroll cursor for
    select * from {schema}.event v
    where v.seq between ids[1] and ids[cardinality(ids)]
      and (v.seq in (select unnest(ids))) is true
    order by v.seq;
  pairs jsonb[] := '{}';
  bytes bigint := 0;
  copy jsonb;
begin
  -- One scan of a range finds the events, since a lookup by `seq` alone would probe every
  -- partition. The cursor's `is true` keeps its list of ids from becoming such lookups. The loop
  -- reads the cursor in step with `ids`: an id that `next_event` does not have is an event that is
  -- gone.
  if kind = 'event' then
    open events;
    fetch events into next_event;
  end if;

  foreach id in array ids loop
    copy := null;
    if kind <> 'event' then
      copy := {schema}.tenant_row(kind, id);
    elsif next_event.seq = id then
      copy := {schema}.tenant_event_row(next_event, consumers);
      fetch events into next_event;
    end if;

    pairs := array_append(pairs, jsonb_build_array(id, copy));
    bytes := bytes + coalesce(pg_column_size(copy), 0);
    exit when bytes > 4000000;
  end loop;

  if kind = 'event' then
    close events;
  end if;

  return pairs;
end
$$;

-- Returns an export of the tenant's sources of incoming webhooks. They are copied before the switch
-- too, so that their senders can change to the target at once.
create or replace function {schema}.tenant_export_sources(plan jsonb) returns jsonb
  language sql as $$
  select jsonb_build_object('kind', 'source', 'rows', array(
    select jsonb_build_array(null, s)
    from {schema}.source s, {schema}.tenant_moving() m
    where {schema}.tenant_moves(s.tenant, m.tenant, m.shard)))
$$;

-- Returns the copy of a group's member, with the result that is kept for its parent.
create or replace function {schema}.tenant_member_row(b {schema}.group_member) returns jsonb
  language sql stable as $$
  select to_jsonb(b) || jsonb_build_object(
    'output', b.output::text, 'error', {schema}.tenant_error(b.job_id, b.error))
$$;

-- Reads the next rows of `group_member`, and returns the pairs for those in the tenant's groups, up
-- to about 4 MB. `last` is the group and job of the last row read, or null at the end.
create or replace function {schema}.tenant_member_rows(
  m {schema}.tenant_move, out last text, out pairs jsonb[])
  language plpgsql as $$
declare
  after bigint[] := coalesce(m.after_key, '{0,0}');
  member {schema}.group_member;
  judged_group bigint;
  is_moving boolean;
  scanned integer := 0;
  bytes bigint := 0;
  copy jsonb;
begin
  pairs := '{}';
  for member in
    select * from {schema}.group_member b
    where (b.group_id, b.job_id) > (after[1], after[2])
    order by b.group_id, b.job_id limit {schema}.tenant_rows_max()
  loop
    -- The members of a group are adjacent, so each group is looked up only once.
    if member.group_id is distinct from judged_group then
      judged_group := member.group_id;
      is_moving := (
        select {schema}.tenant_moves(g.tenant, m.tenant, m.shard)
        from {schema}.job_group g
        where g.id = judged_group);
    end if;

    if is_moving then
      copy := {schema}.tenant_member_row(member);
      pairs := array_append(pairs, jsonb_build_array(null, copy));
      bytes := bytes + pg_column_size(copy);
    end if;

    scanned := scanned + 1;
    if scanned = {schema}.tenant_rows_max() or bytes > 4000000 then
      last := array[member.group_id, member.job_id];
      return;
    end if;
  end loop;
end
$$;

-- Returns the next *page*: the tenant's pairs among the rows after `m.after_key` in the table that
-- `m.pass` names. `last` is the key after which to go on, or null at the table's end.
create or replace function {schema}.tenant_page(
  m {schema}.tenant_move, out last text, out kind text, out pairs jsonb[])
  language plpgsql as $$
declare
  ids bigint[];
begin
  kind := case m.pass when 'job_history' then 'job' when 'job_group' then 'group' else m.pass end;

  case m.pass
    when 'source' then
      pairs := array(select jsonb_array_elements({schema}.tenant_export_sources(null) -> 'rows'));

    when 'backlog_limit' then
      pairs := array(
        select jsonb_build_array(null, l)
        from {schema}.backlog_limit l
        where l.scope = 'tenant' and {schema}.tenant_moves(l.name, m.tenant, m.shard));

    when 'group_member' then
      select * into last, pairs from {schema}.tenant_member_rows(m);

    when 'unique_key' then
      select * into last, pairs from {schema}.tenant_unique_rows(m);

    else
      select * into last, ids from {schema}.tenant_window(m, m.pass);
      pairs := {schema}.tenant_rows(kind, ids);

      -- The page was full before all `ids` were read, so the next starts after its last row.
      if cardinality(pairs) < cardinality(ids) then
        last := ids[cardinality(pairs)];
      end if;
  end case;
end
$$;

-- Returns the next export. `place` says where the target has got to: `pass` is a table, and
-- `after_key` the last key read in it. Both are null at first. The export's member `next` is the
-- `place` for the next call, and its `pass` is 'copied' once all tables are read.
create or replace function {schema}.tenant_export_next(place jsonb) returns jsonb language plpgsql
  set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off as $$
declare
  -- A table comes after those that it refers to. `copied` is no table, and marks the end.
  tables constant text[] := '{source,endpoint,former_endpoint,event,job,job_history,job_group,
    group_member,unique_key,lane,backlog_limit,schedule,copied}';
  m {schema}.tenant_move := {schema}.tenant_moving();
  page record;
begin
  m.pass := coalesce(place ->> 'pass', tables[1]);
  m.after_key := place ->> 'after_key';

  -- Reads on past empty pages, because most rows may be those of other tenants. An empty page of
  -- sources is still returned, because the target must learn that the tenant has none.
  for try in 1..20 loop
    page := {schema}.tenant_page(m);
    m.after_key := page.last;
    if page.last is null then
      m.pass := tables[array_position(tables, m.pass) + 1];
    end if;
    exit when page.pairs <> '{}' or page.kind = 'source' or m.pass = 'copied';
  end loop;

  return jsonb_build_object('kind', page.kind, 'rows', page.pairs,
    'next', jsonb_build_object('pass', m.pass, 'after_key', m.after_key));
end
$$;
