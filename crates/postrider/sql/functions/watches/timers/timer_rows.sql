-- Compares the rows of a timer's table with their jobs. The triggers do not see the rows that were
-- there before the timer, or the changes made while they were off. Three things check for those:
--
-- - The *snapshot* reads all rows, in pieces, and mends their jobs (`timer_cover_piece`).
-- - The *sweep* then reads the jobs, and cancels those whose rows are gone (`timer_sweep`).
-- - The doctor compares a sample, and only reports what differs (`timer_compare`).
--
-- A parameter `w` is the timer's row of `watch`. `followed` is the *description* of a table's row,
-- a JSON object that `timer_jobs.sql` explains. A row's *time* is the value of the timer's column.
-- Its job is due at that time plus the timer's *shift*, which may be negative.
--
-- A row without a job may have missed its job, or may have had it already. To tell which, the row's
-- entry in `unique_key` remembers the time for which it last got a job, until 31 days after that
-- time has passed. A row that has another time is owed a job, except where the timer's *bounds* in
-- `watch_snapshot` say otherwise:
--
--   since            times before this are owed no job: they had passed before they were tracked
--   forgotten_from,  times in this range are owed none either, because they may have had runs that
--   forgotten_until  no key remembers. The range reaches at least to the times of 30 days ago.
--   memory_form      the `timer_memory_form` when a snapshot last finished. While it is missing or
--                    outdated, every time that has fallen due counts as forgotten.
--
-- So in doubt a run is left out, and never repeated.

-- Returns what a row's unique key and remembered time depend on, besides the row's values: the
-- kind, the time's zone and type, and the order and types of the primary key's columns. The `plain`
-- types count as one, because a value has the same text in each.
create or replace function {schema}.timer_memory_form(w {schema}.watch, relation regclass)
  returns jsonb language sql stable as $$
  select jsonb_build_object(
    'kind', ({schema}.timer_kind({schema}.timer_kind_name(w))).id,
    'time_zone', w.timer -> 'time_zone',
    'time_type', format_type(
      ({schema}.watch_type(relation, {schema}.watch_names(w, relation) ->> w.columns[1])).id, null),
    'key', array(
      -- In key order, each column's rank in table order and its type, such as `1 plain`.
      select rank() over (order by a.attnum) || ' '
        || case when t.id = any('{int2,int4,int8,text,varchar}'::regtype[]) then 'plain'
          else format_type(t.id, null) end
      from unnest({schema}.watch_key(relation)) with ordinality k(name, place)
      join pg_attribute a on a.attrelid = relation and a.attname = k.name
      cross join lateral {schema}.watch_type(relation, k.name) t
      order by k.place))
$$;

-- Returns whether other columns have become the primary key since a timer's triggers were made.
-- That is so if the key has a column that the timer did not read then, or one that was dropped and
-- added again.
create or replace function {schema}.timer_has_other_key(w {schema}.watch, relation regclass)
  returns boolean language sql stable as $$
  select not {schema}.watch_key(relation) <@ array(
    select n.value from jsonb_each_text({schema}.watch_names(w, relation)) n
    where n.key not in (
      select c.label from {schema}.watch_altered_columns(w, relation) c where c.is_dropped))
$$;

-- Returns a timer's row of `watch_snapshot`, with the bounds that apply at this moment. Its
-- `memory_form` gains a `new_time_type` if the time column has another type by now.
create or replace function {schema}.timer_bounds(
  w {schema}.watch, relation regclass, out bounds {schema}.watch_snapshot)
  language plpgsql stable as $$
declare
  -- The latest time of a row for which both that time and the job's due time have passed.
  passed timestamptz := now() - {schema}.timer_lag(w);
  form jsonb := {schema}.timer_memory_form(w, relation);
begin
  select * into bounds from {schema}.watch_snapshot s where s.watch_id = w.id;

  -- A time whose job would have expired is owed none.
  bounds.since := greatest(coalesce(bounds.since, passed), now() - {schema}.timer_expiry(w));
  bounds.forgotten_from := coalesce(bounds.forgotten_from, bounds.since);

  -- The forgotten range ends at the latest of these:
  --
  -- - Its stored end.
  -- - The times of 30 days ago, since unique keys do not remember much longer.
  -- - The latest time that has fallen due, if the stored form is missing or outdated, or the table
  --   has another primary key. The rows then cannot find their unique keys. A new type of the time
  --   alone does not count, because `timer_judge` allows for it.
  bounds.forgotten_until := greatest(
    bounds.forgotten_until,
    passed - interval '30 days',
    case when bounds.memory_form - 'time_type' is distinct from form - 'time_type'
        or {schema}.timer_has_other_key(w, relation)
      then now() - {schema}.timer_shift(w) end);

  bounds.memory_form := bounds.memory_form || jsonb_build_object(
    'new_time_type', nullif(form -> 'time_type', bounds.memory_form -> 'time_type'));
end
$$;

-- Returns whether two times could be one clock time in two zones. Zones are less than 27 hours
-- apart, and differ by multiples of 15 minutes, which are 900 seconds. `(d + 1) % 900 < 2` says
-- that the distance `d` is within a second of such a multiple, which allows for rounding.
create or replace function {schema}.timer_is_zones_apart(
  remembered timestamptz, row_time timestamptz)
  returns boolean language sql stable as $$
  select case when {schema}.timer_is_near(remembered, row_time, '27 hours')
    then (abs(extract(epoch from row_time - remembered)) + 1) % 900 < 2 else false end
$$;

-- Judges whether a row has the job that it should have. `newest_id` is the job that its unique key
-- names. The `verdict` is one of these:
--
--   served    its time has a job, or has had one
--   missing   its time is owed a job
--   outdated  its waiting job is for another time, and must move
--   needless  its waiting job is for another time, and must go
--   exempt    it needs no job, and has none
create or replace function {schema}.timer_judge(
  kind {schema}.subscription, w {schema}.watch, bounds {schema}.watch_snapshot, followed jsonb,
  out verdict text, out newest_id bigint) language plpgsql stable as $$
declare
  row_time timestamptz := followed ->> 'time';
  has_time boolean := {schema}.timer_due_at(followed, {schema}.timer_shift(w)) is not null;
  -- When the tenant moved here. It is `-infinity` for a tenant that has never moved.
  arrival timestamptz := {schema}.tenant_arrival(followed ->> 'tenant');
  identity jsonb := {schema}.timer_identity(followed);
  -- A new type can round a time, and a new zone moves it by hours.
  tolerance interval := case when bounds.memory_form -> 'time_zone' <> w.timer -> 'time_zone'
    then '27 hours' else '1 second' end;
  new_time_type text := bounds.memory_form ->> 'new_time_type';
  remembered timestamptz;
  is_waiting boolean;
begin
  -- The row's tenant is moving or has left.
  if arrival = 'infinity' then
    verdict := 'exempt';
    return;
  end if;

  -- Finds the row's unique key. One that has come with a moved tenant is stored under a hash of the
  -- kind's first name instead of its id, until `timer_job_ids` gives it this database's hash.
  select u.job_id, u.timer_time into newest_id, remembered
    from {schema}.unique_key u
    where u.hash = any(array[
      {schema}.unique_hash(to_jsonb(kind.id), identity),
      case when arrival > '-infinity' then {schema}.unique_hash(
        to_jsonb(coalesce(kind.former_names[1], kind.name)), identity) end])
    order by u.enqueued_at desc limit 1;

  if newest_id is not null then
    select {schema}.unique_state(j.id, j.state) = 'pending' into is_waiting
      from {schema}.job j where j.id = newest_id;
    remembered := coalesce(remembered, {schema}.timer_time_of_job(newest_id, row_time));
  end if;

  verdict := case
    when has_time and {schema}.timer_is_near(remembered, row_time, tolerance) then 'served'

    -- The column has a new type, and no job is waiting (`is_waiting` is null if the row has no
    -- unfinished job). A time that differs from the remembered one only by the conversion must not
    -- run again. PostgreSQL converts in the zone of the migration's session, which need not be the
    -- timer's. A date also loses the time of day, so it may be 27 + 24 hours off.
    when has_time and is_waiting is not true and new_time_type is not null
      and case new_time_type
        when 'date' then {schema}.timer_is_near(remembered, row_time, '51 hours')
        else {schema}.timer_is_zones_apart(remembered, row_time)
      end
      then 'served'

    when is_waiting then
      case when has_time and row_time >= bounds.since then 'outdated' else 'needless' end

    -- The time is within the bounds, and not in the forgotten range. Its job also falls due after
    -- the tenant's arrival: an earlier one was the other database's to run.
    when has_time
      and row_time >= bounds.since
      and row_time >= arrival - {schema}.timer_shift(w)
      and not (row_time >= bounds.forgotten_from and row_time < bounds.forgotten_until)
      then 'missing'

    else 'exempt'
  end;
end
$$;

-- Returns the time for which a job was set, from its header. This serves for a unique key that
-- remembers none, such as one from version 0.3.0. Returns null if the job is gone, or if the timer
-- has cancelled it (as 'obsolete' or 'replaced'), since its time then had no run. An erased job has
-- lost its header, and counts as having the `assumed` time.
create or replace function {schema}.timer_time_of_job(job_id bigint, assumed timestamptz)
  returns timestamptz language plpgsql stable as $$
begin
  return coalesce(
    (select (j.headers ->> 'postrider-timer')::timestamptz from {schema}.job j where j.id = job_id),
    (select coalesce((h.headers ->> 'postrider-timer')::timestamptz, assumed)
     from {schema}.job_history h
     where h.id = job_id
       and (h.state <> 'cancelled' or {reason_of(job => h)} not in ('obsolete', 'replaced'))
     limit 1));
end
$$;

-- Gives each row that a snapshot has locked the job that it should have.
create or replace function {schema}.timer_cover_piece(
  w {schema}.watch, relation regclass, piece jsonb[]) returns void language plpgsql as $$
declare
  kind {schema}.subscription := {schema}.timer_kind({schema}.timer_kind_name(w));
  bounds {schema}.watch_snapshot := {schema}.timer_bounds(w, relation);
  description jsonb;
  judged record;
  due timestamptz;
begin
  foreach description in array piece loop
    judged := {schema}.timer_judge(kind, w, bounds, description);
    continue when judged.verdict = 'exempt';

    -- Called only for its side effect: it gives this database's hash to a unique key that has come
    -- with a moved tenant.
    perform {schema}.timer_job_ids(kind, description) where judged.newest_id is not null;
    due := {schema}.timer_due_at(description, {schema}.timer_shift(w));

    if judged.verdict = 'served' then
      perform {schema}.timer_adjust(kind, description, due, judged.newest_id);
    elsif judged.verdict = 'needless' then
      perform {schema}.timer_cancel(kind, description, 'its row has changed');
    -- An outdated job is moved if it can be, and otherwise replaced. A missing one is inserted.
    elsif judged.verdict = 'missing'
        or not {schema}.timer_move(kind.name collate "default", description, due) then
      perform {schema}.timer_replace(kind, description, due, true, true); -- needs_job, is_new
    end if;
  end loop;
end
$$;

-- Notes that a snapshot has looked at every row, so that all unique keys have the present form.
create or replace function {schema}.timer_note_covered(w {schema}.watch, relation regclass)
  returns void language sql as $$
  update {schema}.watch_snapshot s
  set forgotten_from = least(b.forgotten_from, b.since), forgotten_until = b.forgotten_until,
    memory_form = {schema}.timer_memory_form(w, relation)
  from {schema}.timer_bounds(w, relation) b
  where s.watch_id = w.id
$$;

-- Returns the *orphans* among the jobs `ids`: those whose rows are gone, or have got another job in
-- their place under a changed primary key. Jobs of a tenant that is moving or has left are spared.
--
-- A job's row is looked up by the job's arguments, which are the row's primary key. A job that has
-- had an attempt keeps its arguments when a column of the key is renamed. It is spared if they lack
-- a column of the key.
create or replace function {schema}.timer_orphans(
  w {schema}.watch, relation regclass, ids bigint[], out orphans bigint[])
  language plpgsql stable as $$
declare
  labels text[] :=
    ({schema}.watch_key_labels(relation, {schema}.watch_names(w, relation))).labels;
  half integer := cardinality(ids) / 2;
  finds_row text;
  key_texts text;
begin
  select
      string_agg(
        format(k.compares, '=', format('(j.arguments ->> %L)', labels[k.place])), ' and '),
      string_agg(format('format(''%%s'', new.%s)', k.name), ', ' order by k.place)
    into finds_row, key_texts
    from {schema}.snapshot_key(relation) k;

  -- The subquery in `coalesce` looks up the job's row. If there is none, it is null, and the job is
  -- an orphan. If the row exists, the job is an orphan only if it has used no attempt and the row's
  -- unique key names only other jobs.
  --
  -- %1 is Postrider's schema, %2 the table, %3 the condition that finds the row of the job `j`, and
  -- %4 the texts of that row's key. $1 is `ids`, and $2 has the labels of the key's columns.
  execute format($query$
    select array(
      select j.id from %1$s.job j
      where j.id = any($1) and %1$s.tenant_arrival(j.tenant) < 'infinity'
        and (j.arguments ?& $2
          or not exists (select from %1$s.job_attempt a where a.job_id = j.id))
        and coalesce((
          select j.attempt = 0 and exists (
            select from %1$s.unique_key u
            where u.hash = %1$s.unique_hash(to_jsonb(j.subscription_id),
                %1$s.timer_identity(jsonb_build_object('ids', array[%4$s])))
              and j.id <> all(u.job_id || u.earlier_job_ids))
          from %2$s new where %3$s limit 1), true)
      order by j.id)$query$, {schema_literal}, relation, finds_row, key_texts)
    into orphans using ids, labels;
exception when data_exception then
  -- Some job's arguments do not fit the key's new type, so it is an orphan. Halving the list finds
  -- out which.
  orphans := case
    when half = 0 then ids
    else {schema}.timer_orphans(w, relation, ids[1 : half])
      || {schema}.timer_orphans(w, relation, ids[half + 1:])
  end;
end
$$;

-- Cancels the jobs whose rows have gone without a trigger firing. Each call reads the next 2,000
-- jobs with ids above `after`, which is 0 at first. Jobs that are due are left to run. Returns the
-- next call's `after`, or null at the end. If a job or the table is locked, it returns `after`
-- unchanged, so that the same jobs are read again.
create or replace function {schema}.timer_sweep(kind text, after bigint, out last bigint)
  language plpgsql
  set search_path = pg_catalog, pg_temp set row_security = off set lock_timeout = '50ms'
  set enable_seqscan = off set jit = off set timezone = 'UTC' set datestyle = 'ISO' as $$
declare
  w {schema}.watch := (
    select k from {schema}.watch k where k.type = 'timer:' || {schema}.current_name(kind));
  relation regclass := {schema}.watch_table(w.id);
  kind_id integer := ({schema}.timer_kind(kind)).id;
  ids bigint[];
begin
  if relation is null then
    return;
  end if;

  -- `last` stays null if fewer than 2,000 jobs are left. `ids` are the timer's jobs among them that
  -- are pending and not due yet.
  select case when count(*) = 2000 then max(j.id) end,
      array_agg(j.id) filter (
        where j.subscription_id = kind_id and j.headers ? 'postrider-timer'
          and j.state = 'pending' and j.due_at > now())
    into last, ids
    from (select * from {schema}.job n where n.id > after order by n.id limit 2000) j;

  -- Judges the jobs again once they are locked. A writer that brings a row back locks its job too,
  -- so the second result is certain.
  ids := {schema}.lock_waiting_jobs({schema}.timer_orphans(w, relation, ids));
  perform {schema}.cancel_waiting_jobs(
    {schema}.timer_orphans(w, relation, ids), 'obsolete', 'its row was deleted');
exception when lock_not_available or deadlock_detected then
  last := after;
end
$$;

-- Returns whether a timer's table was altered in a way that can change rows without its triggers.
create or replace function {schema}.timer_is_altered(watch_id integer) returns boolean
  language sql stable security definer set search_path = pg_catalog, pg_temp set jit = off as $$
  select exists (
    select from {schema}.watch w
    cross join {schema}.watch_table(w.id) relation
    left join {schema}.watch_snapshot s on s.watch_id = w.id
    where w.id = timer_is_altered.watch_id and relation is not null
      and (s.memory_form <> {schema}.timer_memory_form(w, relation)
        or exists (select from {schema}.watch_altered_columns(w, relation))))
$$;

-- Returns a query that describes a table's rows, or about `rows_max` of them if it has more: half
-- those with the highest keys, which are often the newest, and half from random pages.
create or replace function {schema}.timer_sample(
  w {schema}.watch, relation regclass, rows_max integer, out query text, out is_whole boolean)
  language plpgsql stable as $$
declare
  described text := format('select %s as followed from %s new',
    {schema}.timer_expression(w, relation, {schema}.watch_names(w, relation), 'new', true),
    relation);
  estimated_rows double precision;
begin
  execute format('select count(*) <= $1 from (select from %s limit $1 + 1) t', relation)
    into is_whole using rows_max;
  if is_whole then
    query := described;
    return;
  end if;

  -- A table without statistics is assumed to have 80 bytes per row.
  with recursive tree(id) as (
    select relation::oid
    union
    select i.inhrelid from tree join pg_inherits i on i.inhparent = tree.id
  )
  select sum(case when c.reltuples > 0 then c.reltuples else pg_relation_size(c.oid) / 80 end)
    into estimated_rows
    from tree
    join pg_class c on c.oid = tree.id and c.relkind = 'r';

  -- %1 describes all rows. %2 and %3 select those with the highest keys, and %4 and %5 the random
  -- ones.
  query := format(
    '(%1$s order by %2$s limit %3$s) union (%1$s tablesample system (%4$s) limit %5$s)',
    described,
    (select string_agg(format('new.%s desc', k.name), ', ' order by k.place)
     from {schema}.snapshot_key(relation) k),
    rows_max / 2,
    -- The percentage of pages that has half of `rows_max` rows.
    50 * rows_max / greatest(estimated_rows, rows_max),
    rows_max);
end
$$;

-- For the doctor: compares about `rows_max` rows with their jobs, and the next `rows_max` jobs with
-- their rows, in one snapshot. `rows` is null if the table cannot be read.
--
--   rows        how many rows were compared
--   is_whole    whether these were all rows and jobs
--   missing     the rows that are owed a job, of which `overdue` should have run by now
--   outdated    the rows whose waiting job differs from them
--   orphaned    the jobs whose rows are gone
--   examples    the keys of up to five of these
--   has_memory  false if the timer cannot tell yet whether a past time has had its run
create or replace function {schema}.timer_compare(watch_id integer, rows_max integer,
  out rows bigint, out is_whole boolean, out missing bigint, out overdue bigint,
  out outdated bigint, out orphaned bigint, out examples text[], out has_memory boolean)
  language plpgsql stable security definer
  set search_path = pg_catalog, pg_temp set row_security = off set lock_timeout = '1s'
  set jit = off set timezone = 'UTC' set datestyle = 'ISO' set intervalstyle = 'postgres'
  set bytea_output = 'hex' set extra_float_digits = 1 as $$
declare
  w {schema}.watch := (select k from {schema}.watch k where k.id = watch_id);
  relation regclass := {schema}.watch_table(watch_id);
  kind {schema}.subscription := {schema}.timer_kind({schema}.timer_kind_name(w));
  sample record;
  ids bigint[];
begin
  -- Reading the table may run its owner's code with the rights of Postrider's owner. That is
  -- harmless only if the caller or the table's owner has those rights already.
  if relation is null or {schema}.watch_key(relation) = '{}'
      or not (pg_has_role(session_user, current_user, 'member')
        or {schema}.timer_may_read(relation)) then
    return;
  end if;

  has_memory := exists (
    select from {schema}.watch_snapshot s where s.watch_id = w.id and s.memory_form is not null);
  sample := {schema}.timer_sample(w, relation, least(rows_max, 100000));

  -- %1 is Postrider's schema, and %2 the query of the sample. $1 is the kind, $2 the timer, $3 its
  -- bounds and $4 its shift. `v.fault` is null for a row that agrees with its job. `offset 0` keeps
  -- the planner from repeating a subquery's expression wherever its column is used.
  execute format($query$
    select count(*), count(*) filter (where v.fault = 'missing'),
      count(*) filter (where v.fault = 'missing' and %1$s.timer_due_at(r.followed, $4) <= now()),
      count(*) filter (where v.fault <> 'missing'),
      (array_agg(r.followed ->> 'key' order by r.followed ->> 'key')
        filter (where v.fault is not null))[1:5]
    from (%2$s offset 0) r
    cross join lateral %1$s.timer_judge($1, $2, $3, r.followed) j
    cross join lateral (select case
      when j.verdict not in ('served', 'exempt') then j.verdict
      when j.verdict = 'served' and %1$s.timer_needs_adjusting(j.newest_id, r.followed, null)
        then 'outdated' end offset 0) v(fault)$query$, {schema_literal}, sample.query)
    into rows, missing, overdue, outdated, examples
    using kind, w, {schema}.timer_bounds(w, relation), {schema}.timer_shift(w);

  ids := array(
    select j.id from {schema}.job j
    where j.subscription_id = kind.id and j.due_at > now() and j.headers ? 'postrider-timer'
      and j.state = 'pending'
    order by j.subscription_id, j.priority, j.due_at limit least(rows_max, 100000));
  is_whole := sample.is_whole and cardinality(ids) < rows_max;

  ids := {schema}.timer_orphans(w, relation, ids);
  select count(*), examples || array_agg(j.key::text) into orphaned, examples
    from {schema}.job j
    where j.id = any(ids) and {schema}.unique_state(j.id, j.state) = 'pending';
  examples := array(select distinct e from unnest(examples) e order by 1 limit 5);
exception when insufficient_privilege or lock_not_available or data_exception
    or feature_not_supported then
  rows := null;
end
$$;
