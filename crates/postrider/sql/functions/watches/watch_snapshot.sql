-- Records an event for each row that a watched table already has, since triggers report only later
-- changes. This is the watch's *snapshot*, which has nothing to do with a transaction's snapshot.
-- It reads the table along its primary key, in *pieces* of one transaction each. The caller repeats
-- `snapshot_piece`, at the end of this file, until the snapshot has finished.
--
-- A piece locks each row in share mode, records it, and commits with its position. A writer of that
-- row has either committed before the piece, or gets its event's seq after it. So a row's last
-- event always has its last state. A row that is inserted where the snapshot has already passed
-- gets its event from the watch's triggers.
--
-- A piece must not keep rows locked while it waits for another row. So it waits only for its first
-- row, and ends before the next one that another transaction has locked.
--
-- The position is a row of `watch_snapshot`, passed around as `s`. Its `after_key` is the primary
-- key of the last row read. Its `last_value` is the highest value that the key's first column had
-- at the start, where the snapshot ends.
--
-- A parameter `w` is the watch's row, and `names` is the result of `watch_names`. The snapshot of a
-- timer sets the rows' jobs instead of recording events.

-- Returns the columns of a table's primary key, with quoted names. `compares` is a format string
-- that compares the column of the row `new` with a value, such as
-- `new.id::bigint operator(pg_catalog.%s) %s::bigint`. Its two arguments are the operator and the
-- value. It names the schema of the index's operator, since an extension's operator is not on the
-- search path.
create or replace function {schema}.snapshot_key(relation regclass)
  returns table (place bigint, name text, compares text) language sql stable as $$
  select k.place, quote_ident(a.attname),
    -- The result is itself a format string, so `%%s` leaves a `%s` in it, and a `%` in a name is
    -- doubled.
    format('new.%s::%s operator(%s.%%s) %%s::%2$s',
      replace(quote_ident(a.attname), '%', '%%'),
      replace(format_type(t.id, -1), '%', '%%'),
      c.opcnamespace::regnamespace)
  from pg_index i
  cross join lateral unnest(i.indkey::smallint[], i.indclass::oid[])
    with ordinality k(number, class, place)
  join pg_attribute a on a.attrelid = i.indrelid and a.attnum = k.number
  join pg_opclass c on c.oid = k.class
  cross join lateral {schema}.watch_type(relation, a.attname) t
  where i.indrelid = relation and i.indisprimary
$$;

-- Rejects a primary key along which a table cannot be read, such as one `without overlaps`.
create or replace function {schema}.check_snapshot_key(relation regclass) returns void
  language sql as $$
  select {schema}.refuse('PR002', 'table',
    format('table: the primary key of %s has no order, in which its rows could be read', relation),
    'Give the table an ordinary primary key, and keep this one as a unique constraint.')
  from pg_index i
  join pg_class c on c.oid = i.indexrelid
  join pg_am m on m.oid = c.relam
  where i.indrelid = relation and i.indisprimary and m.amname <> 'btree'
$$;

-- Returns the next `keys_max` primary keys, each as an array of texts. Sorting is disabled, because
-- without statistics the planner would sort the whole table.
create or replace function {schema}.snapshot_keys(
  relation regclass, s {schema}.watch_snapshot, keys_max integer, out keys jsonb)
  language plpgsql set enable_sort = off set enable_bitmapscan = off as $$
declare
  key_columns text;
  key_texts text;
  compares text[];
  ranges text[];
  prefix text;
begin
  select string_agg(k.name, ', ' order by k.place),
      array_agg(k.compares order by k.place),
      string_agg(format('format(''%%s'', k.%s)', k.name), ', ' order by k.place)
    into key_columns, compares, key_texts
    from {schema}.snapshot_key(relation) k;

  -- A row comparison can name only one operator, so each key column gets a range of its own:
  -- `(a, b) > (1, 2)` becomes the ranges `a > 1` and `a = 1 and b > 2`. Each also requires
  -- `a <= last_value`. The first piece has no `after_key`, and only that condition.
  prefix := format(compares[1], '<=', quote_nullable(s.last_value));
  for place in 1..coalesce(cardinality(s.after_key), 0) loop
    ranges := ranges
      || (prefix || ' and ' || format(compares[place], '>', quote_literal(s.after_key[place])));
    prefix := prefix || ' and ' || format(compares[place], '=', quote_literal(s.after_key[place]));
  end loop;

  -- Reads the lowest keys of each range, and keeps the lowest of them all. $1 is `keys_max`.
  execute (
    select format(
      'select to_jsonb(array(select array[%s] from (select * from (%s) k order by %s limit $1) k))',
      key_texts,
      string_agg(
        format('(select %s from %s new where %s order by %1$s limit $1)',
          key_columns, relation, condition),
        ' union all '),
      key_columns)
    from unnest(coalesce(ranges, array[prefix])) condition)
  into keys using keys_max;
end
$$;

-- Raises PR010 if the backlog of the type, or of one of the tenants, may be over half its limit. A
-- snapshot leaves the other half to the application's own events. `l.backlog` was measured when the
-- events' sequence stood at `l.counted_seq`. To be safe, every event since then is added to it.
create or replace function {schema}.check_snapshot_room(type text, tenants text[]) returns void
  language sql as $$
  select {schema}.refuse('PR010', l.scope, 'the backlog is over half its limit')
  from {schema}.backlog_limit l
  where l.name = any (case l.scope when 'type' then array[type] else tenants end)
    and l.backlog + (select q.last_value from {schema}.event_seq q) - l.counted_seq
      > l.backlog_max / 2
$$;

-- Records the events of a piece. Like the events of triggers, they are never refused for violating
-- their type's schema. The relay's watermark requires that a transaction has its id before it draws
-- a `seq`. The caller's has one, because it has locked the rows.
create or replace function {schema}.snapshot_record(
  w {schema}.watch, subjects text[], keys text[], tenants text[], payloads jsonb[])
  returns void language plpgsql as $$
declare
  at timestamptz := clock_timestamp();
begin
  perform {schema}.check_snapshot_room(w.type, tenants);

  with events as (
    insert into {schema}.event (seq, occurred_at, id, type, subject, key, tenant, data)
    select nextval('{schema_in_literal}.event_seq'), at, {schema}.event_id(at), w.type,
      {schema}.watch_fit(r.subject, 1024), {schema}.watch_fit(coalesce(r.key, r.subject), 1024),
      case w.tenant when '' then '' else {schema}.watch_fit(r.tenant, 255) end, r.data
    from unnest(subjects, keys, tenants, payloads) r(subject, key, tenant, data)
    returning seq
  )
  insert into {schema}.owed (seq, occurred_at) select e.seq, at from events e;

  perform {schema}.wake_relay('owed');
end
$$;

-- Opens a cursor with one row for each of `keys`: that primary key as `position`, and the
-- `subject`, `key`, `tenant` and `data` of its event. The cursor locks each table row as it is
-- fetched, without waiting. Only the first row is waited for, before this function returns. Unless
-- `whole` is set, `data` omits the column values.
--
-- A null `data` tells the caller to end the piece before that row. It has three causes:
--
-- - Another transaction has locked the row.
-- - The row is gone.
-- - The row's event would carry a value of 64 kB or more, and the row is not the first. It is left
--   to be the first of the next piece, so that no other row stays locked while that value is read.
create or replace function {schema}.snapshot_cursor(
  w {schema}.watch, relation regclass, names jsonb, keys jsonb, whole boolean, out rows refcursor)
  language plpgsql as $$
declare
  event record := {schema}.watch_event(w, relation, names, 'SNAPSHOT', whole);

  -- The clauses that find and lock the row whose key is `k.position`.
  locked_row text := (
    select format('from %s new where %s for share', relation,
      string_agg(format(k.compares, '=', format('(k.position ->> %s)', k.place - 1)), ' and '))
    from {schema}.snapshot_key(relation) k);

  -- Further arguments for `greatest`: the size of each value that the event carries. Null if it
  -- carries none.
  sizes text := (
    select string_agg(format(', pg_column_size(new.%I)', n.value), '')
    from jsonb_each_text(names) n
    where w.include in ('new', 'both'));
begin
  if w.timer is not null then
    event.data := {schema}.timer_expression(w, relation, names, 'new', whole);
  end if;

  -- $1 is `keys`, a JSON array in which each primary key is an array of texts.
  open rows no scroll for execute format(
    'select k.position, r.*
    from jsonb_array_elements($1) with ordinality k(position, place) left join lateral (
      select %s as subject, %s as key, %s as tenant,
        case when k.place = 1 or greatest(0%s) < 64000 then %s end as data
      %s skip locked) r on true',
    event.subject, event.key, event.tenant, sizes, event.data, locked_row) using keys;

  -- Locks the first row of `keys`, this time without `skip locked`.
  execute format('select from (select $1 -> 0) k(position), lateral (select %s) r', locked_row)
    using keys;
end
$$;

-- Records up to `rows_max` rows, and returns the new position. It stops after 10 ms or 256 kB,
-- because the rows stay locked until the piece commits.
create or replace function {schema}.snapshot_rows(
  w {schema}.watch, relation regclass, names jsonb, s {schema}.watch_snapshot, rows_max integer,
  whole boolean)
  returns {schema}.watch_snapshot language plpgsql as $$
declare
  positions jsonb := {schema}.snapshot_keys(relation, s, rows_max);
  rows refcursor := {schema}.snapshot_cursor(w, relation, names, positions, whole);
  until timestamptz := clock_timestamp() + interval '10 ms';
  subjects text[];
  keys text[];
  tenants text[];
  payloads jsonb[];
  bytes integer := 0;
  one record;
  last_key jsonb;
begin
  -- The first row is locked by now, and its writers wait. So any further wait must be short.
  perform set_config('lock_timeout', '20ms', true);

  for place in 1..rows_max loop
    fetch rows into one;
    -- The cursor runs out only if fewer than `rows_max` keys were left, which ends the snapshot. A
    -- row with null data ends just this piece; see `snapshot_cursor`.
    s.finished_at := case when not found then clock_timestamp() end;
    exit when one.data is null;
    if not {schema}.is_short(one.data) and {schema}.watch_is_large(one.data) then
      one.data := one.data - 'new' || '{"values_left_out": true}';
    end if;

    subjects[place] := one.subject;
    keys[place] := one.key;
    tenants[place] := one.tenant;
    payloads[place] := one.data;
    bytes := bytes + pg_column_size(one.data);
    last_key := one.position;
    exit when bytes > 256000 or clock_timestamp() > until;
  end loop;
  close rows;

  if last_key is not null then
    if w.timer is null then
      perform {schema}.snapshot_record(w, subjects, keys, tenants, payloads);
    else
      perform {schema}.timer_cover_piece(w, relation, payloads);
    end if;

    select array(select jsonb_array_elements_text(last_key)), s.rows + cardinality(subjects),
        clock_timestamp()
      into s.after_key, s.rows, s.advanced_at;
  end if;

  if s.finished_at is not null then
    select null, null into s.after_key, s.last_value;
    perform {schema}.timer_note_covered(w, relation) where w.timer is not null;
  end if;

  return s;
end
$$;

-- Checks that the triggers see every change, and returns the position to go on from. The snapshot
-- starts over if the definition of the watch's events or the primary key has changed.
create or replace function {schema}.snapshot_position(
  w {schema}.watch, relation regclass, names jsonb, s {schema}.watch_snapshot)
  returns {schema}.watch_snapshot language plpgsql as $$
declare
  key text[] := {schema}.watch_key(relation);
  -- A hash of all that the events and their order depend on. `s.definition` has the hash with which
  -- the snapshot has started, or null if it is new or must start over.
  definition bytea := sha256(convert_to(
    jsonb_build_array(w.subject, w.key, w.tenant, w.columns, w.include,
      array(select k.compares from {schema}.snapshot_key(relation) k order by k.place))::text,
    'UTF8'));
  child regclass;
begin
  if {schema}.watch_misses_changes(w, names) then
    perform {schema}.refuse('PR002', 'table',
      format('table: the watch on %s misses changes', relation),
      'Repair it as `postrider doctor` says. The snapshot then starts over.');
  elsif s.definition = definition then
    return s;
  end if;

  perform {schema}.check_watched(relation);
  perform {schema}.check_snapshot_key(relation);

  -- Estimates the rows, and looks for a child table that has another primary key.
  with recursive tree(id) as (
    select relation::oid
    union
    select i.inhrelid from tree join pg_inherits i on i.inhparent = tree.id
  )
  select sum(c.reltuples) filter (where c.relkind = 'r' and c.reltuples > 0),
      min(c.oid) filter (where {schema}.watch_key(c.oid) <> key)
    into s.estimated_rows, child
    from tree
    join pg_class c on c.oid = tree.id;

  if child is not null then
    perform {schema}.refuse('PR002', 'table',
      format('table: %s lacks the primary key of its parent', child),
      'Add it: a snapshot reads along that key.');
  end if;

  -- Starts over. The snapshot will end at the highest value that the key's first column has now.
  execute format('select format(''%%s'', t.%I) from %s t order by t.%1$I desc limit 1', key[1],
    relation) into s.last_value;
  select definition, null, 0 into s.definition, s.after_key, s.rows;
  return s;
end
$$;

-- Returns a table's watch for a type, and raises an error if there is none.
create or replace function {schema}.snapshot_watch(relation regclass, type text)
  returns {schema}.watch language plpgsql set search_path = pg_catalog, pg_temp as $$
declare
  watch_id integer := {schema}.watch_find(relation, null, type);
begin
  if watch_id is null then
    perform {schema}.refuse('PR002', 'table',
      format('table: %s is not watched for %s', relation, type),
      'Give a subject to watch it, or see: postrider watch list');
  end if;
  return (select w from {schema}.watch w where w.id = watch_id);
end
$$;

-- Records the next piece, and stores the new position. If the piece cannot be recorded, returns
-- what it waits for: 'lock' or 'backlog'.
create or replace function {schema}.snapshot_advance(
  w {schema}.watch, relation regclass, s {schema}.watch_snapshot, out waits_for text)
  language plpgsql as $$
declare
  names jsonb := {schema}.watch_names(w, relation);

  -- A piece fills at most a quarter of the smallest backlog limit that may apply: that of the type,
  -- and those of all tenants if the watch has a tenant. Null, here and below, means no limit.
  within_limits integer := (
    select min(l.backlog_max) / 4
    from {schema}.backlog_limit l
    where case l.scope when 'type' then l.name = w.type else w.tenant <> '' end);

  -- A timer's pieces are smaller: a job takes longer to write than an event, and the rows are
  -- locked meanwhile.
  within_time integer := case when w.timer is not null then 100 end;
  rows_max integer;
begin
  s := {schema}.snapshot_position(w, relation, names, s);

  -- Waits longer for locks after 10 seconds without progress, because a row that is always locked
  -- can only be had by staying in its lock queue.
  if s.advanced_at < clock_timestamp() - interval '10 seconds' then
    perform set_config('lock_timeout', '900ms', true);
  end if;

  -- If a value cannot be converted to JSON, tries ever smaller pieces to isolate its row. The size
  -- 0 records that one row without its values.
  foreach rows_max in array '{500,50,5,1,0}'::integer[] loop
    begin
      -- Checks the type's backlog before any row is locked. The rows' tenants are not known yet.
      perform {schema}.check_snapshot_room(w.type, '{}');
      s := {schema}.snapshot_rows(w, relation, names, s,
        greatest(least(rows_max, within_limits, within_time), 1), rows_max > 0); -- rows_max, whole
      exit;
    exception
      -- A row that moves to another partition causes a serialization failure.
      when lock_not_available or deadlock_detected or serialization_failure or sqlstate 'PR010' then
        waits_for := case sqlstate when 'PR010' then 'backlog' else 'lock' end;
        exit;
      when data_exception or program_limit_exceeded then
        if rows_max = 0 then
          perform {schema}.refuse('PR002', 'table',
            'table: the next key cannot be read: ' || sqlerrm, 'Start over with --snapshot=again.');
        end if;
    end;
  end loop;

  update {schema}.watch_snapshot n
    set (definition, after_key, last_value, rows, estimated_rows, advanced_at, finished_at)
      = (s.definition, s.after_key, s.last_value, s.rows, s.estimated_rows, s.advanced_at,
        s.finished_at)
    where n.watch_id = w.id;
end
$$;

-- Public API: starts or continues a watch's snapshot of the existing rows by one piece. Commit
-- after each call, and repeat until `finished_at` is set. `waits_for` is `lock` or `backlog` if
-- nothing could be recorded.
create or replace function {schema}.snapshot_piece(
  relation regclass, type text, out rows bigint, out estimated_rows bigint,
  out finished_at timestamptz, out waits_for text)
  language plpgsql
  set search_path = pg_catalog, pg_temp set row_security = off set lock_timeout = '50ms'
  set enable_seqscan = off set jit = off set timezone = 'UTC' set datestyle = 'ISO'
  set intervalstyle = 'postgres' set bytea_output = 'hex' set extra_float_digits = 1 as $$
declare
  w {schema}.watch;
  s {schema}.watch_snapshot;
begin
  begin
    -- Locks the table first, in the same order as `rewatch` and `unwatch`. The lock on the
    -- position's row then makes concurrent callers take turns.
    execute format('lock table %s in row share mode', relation);
    w := {schema}.snapshot_watch(relation, type);
    insert into {schema}.watch_snapshot (watch_id) values (w.id) on conflict do nothing;

    select * into s from {schema}.watch_snapshot n
    where n.watch_id = w.id and n.finished_at is null for update;
    if found then
      waits_for := {schema}.snapshot_advance(w, relation, s);
    end if;
  exception when lock_not_available then
    w := {schema}.snapshot_watch(relation, type);
    waits_for := 'lock';
  end;

  select * into s from {schema}.watch_snapshot n where n.watch_id = w.id;
  select coalesce(s.rows, 0), s.estimated_rows, s.finished_at
    into rows, estimated_rows, finished_at;
end
$$;
