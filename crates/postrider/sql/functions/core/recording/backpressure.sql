-- Backpressure: `record` refuses events while the backlog of their tenant or type is at its limit.
--
-- A shared counter would make writers wait for each other, so engines measure the backlog and
-- `record` reads the result. While no engine runs, the backlog only grows, and writers add the new
-- events to the last measurement themselves.
--
-- A row of `backlog_limit` has the limit `backlog_max` of one tenant or type, the `backlog` as
-- counted up to the event `counted_seq`, and the time `due_at` of the next measurement.

-- Returns whether any engine has a live session.
create or replace function {schema}.is_engine_running() returns boolean language plpgsql as $$
begin
  return exists (
    select from {schema}.session s
    where s.ended_at is null and s.expires_at > statement_timestamp());
end
$$;

-- Returns whether a measurement is five minutes overdue although an engine runs. The backlog may
-- then have shrunk without anybody measuring it, so its limit is not enforced.
create or replace function {schema}.is_unmeasured(due_at timestamptz) returns boolean
  language sql as $$
  select due_at < clock_timestamp() - interval '5 minutes' and {schema}.is_engine_running()
$$;

-- Adds the events since the last count to a limit's backlog, for a writer while no engine runs.
-- `scope` is 'type' or 'tenant', and `seq` is the event that is being recorded. Reads at most 1,000
-- events.
--
-- Does nothing if another writer is counting, or above READ COMMITTED, where the update could abort
-- the transaction.
create or replace function {schema}.count_new_events(scope text, name text, seq bigint) returns void
  language plpgsql as $$
declare
  known record;
  up_to bigint;
  total bigint;
begin
  if current_setting('transaction_isolation') <> 'read committed' then
    return;
  end if;

  select l.* into known
  from {schema}.backlog_limit l
  where l.scope = count_new_events.scope and l.name = count_new_events.name and l.counted_seq < seq
  for no key update skip locked;
  if not found then
    return;
  end if;

  -- Counts the new events of this tenant or type. Gives the new backlog, and the seq up to which it
  -- has counted: `seq`, or the last one read if the limit of 1,000 was reached.
  --
  --   %I, %s  the column `tenant` or `type`, and the schema
  --   $1      the backlog at the last count
  --   $2, $3  the seq of the last count, and that of the event being recorded
  --   $4      an hour before the last measurement. Older events are not read
  --   $5      the name of the tenant or type
  --
  -- The query is dynamic so that it is planned for each call, and locks no partition before $4.
  execute format(
    'select $1 + count(*) filter (where e.name = $5),
       case count(*) when 1000 then max(e.seq) else $3 end
     from (
       select e.seq, e.%I as name from %s.event e
       where e.seq > $2 and e.seq <= $3 and e.occurred_at >= $4
       order by e.seq limit 1000) e',
    scope, {schema_literal})
  into total, up_to
  using known.backlog, known.counted_seq, seq, known.measured_at - interval '1 hour', name;

  -- The event `seq` is not inserted yet, so it is added here if the count has reached it.
  total := total + (up_to = seq)::integer;

  update {schema}.backlog_limit l
    set backlog = total, counted_seq = up_to, is_refusing = l.is_refusing or total >= l.backlog_max
    where l.scope = count_new_events.scope and l.name = count_new_events.name;
end
$$;

-- Raises PR010 if a limit refuses the event `seq`. The trigger of a watched table, which passes the
-- position 0, is exempt, because the application's write must not fail.
create or replace function {schema}.check_backlog(
  type text, tenant text, seq bigint, batch_position integer) returns void language plpgsql as $$
declare
  near_limit record;
begin
  if batch_position = 0 and pg_trigger_depth() > 0 then
    return;
  end if;

  -- Skips the limits that are far from being reached. `seq - counted_seq` is the most events that
  -- can have been recorded since the last count. A limit is looked at if it is refusing, if so many
  -- events could have filled its backlog, or if they are 1,000, the most that one count reads.
  for near_limit in
    select l.* from {schema}.backlog_limit l
    where (l.scope = 'type' and l.name = type or l.scope = 'tenant' and l.name = tenant)
      and (l.is_refusing or seq - l.counted_seq >= least(l.backlog_max - l.backlog, 1000))
  loop
    if near_limit.is_refusing and not {schema}.is_unmeasured(near_limit.due_at) then
      perform {schema}.refuse('PR010', near_limit.scope,
        format('%s: the backlog of %s reached its limit of %s', near_limit.scope, near_limit.name,
          near_limit.backlog_max),
        'Try again once more events are delivered: see `postrider backpressure list`.',
        batch_position);
    elsif not {schema}.is_engine_running() then
      perform {schema}.count_new_events(near_limit.scope, near_limit.name, seq);
    end if;
  end loop;
end
$$;

-- Updates `event_type.is_limited`, which makes `record` call `check_backlog`. A limit on a tenant
-- marks all types. Locked types are left to the next measurement.
create or replace function {schema}.mark_limited_types() returns void language sql as $$
  update {schema}.event_type e set is_limited = not e.is_limited
  where e.type = any(array(
    select t.type from {schema}.event_type t
    where t.is_limited <> (
      exists (select from {schema}.backlog_limit l where l.scope = 'tenant')
      or t.type in (select l.name from {schema}.backlog_limit l where l.scope = 'type'))
    for no key update of t skip locked))
$$;

-- Measures all backlogs if that is due at the time `at`, and returns whether there are any limits.
-- A backlog is the number of events that await their fan-out or have an unfinished job.
create or replace function {schema}.measure_backlogs(at timestamptz) returns boolean
  language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
declare
  started_at timestamptz := clock_timestamp();
  first_due_at timestamptz := (select min(l.due_at) from {schema}.backlog_limit l);
  recent_from timestamptz := started_at - interval '7 days';
  last_seq bigint;
  -- For each subscription's id, the job up to which nothing counts; see `excuse_backlogs`.
  excused jsonb;
  -- The number of events for each label, such as 'tenant acme' or 'type order.placed'.
  backlogs jsonb;
begin
  if first_due_at is null or first_due_at > at
     or not pg_try_advisory_xact_lock(hashtextextended({schema_literal} || ' backlogs', 11)) then
    return first_due_at is not null;
  end if;

  -- The last seq that has been drawn, or 0 if the sequence is unused (`not is_called`). Later
  -- events are left to the next count.
  select s.last_value - (not s.is_called)::integer into last_seq from {schema}.event_seq s;
  excused := {schema}.excuse_backlogs();

  -- The events of all backlogs: those that are owed, those whose fan-out is failing, and those with
  -- an unfinished job. Each scan ends at 2,000,000, which is twice the highest possible limit.
  with unfinished as (
    (select o.seq, o.occurred_at
     from {schema}.owed o
     where o.seq > (select {schema}.relay_watermark())
     order by o.seq desc limit 2000000)

    union

    -- Two kinds of events have infinity as their `retry_at`. One that waits behind a failing event
    -- of its key (`is_behind`) counts. One that a tenant's move holds is left out, because it
    -- cannot be worked off during the move, and must not stop other tenants' writes.
    (select f.seq, f.occurred_at
     from {schema}.fanout_failure f
     where f.is_behind or f.retry_at is distinct from 'infinity'
     order by f.seq desc limit 2000000)

    union

    select live.event_seq, live.event_occurred_at
    from (
      select {jobs_in_row(row => j)}
      from {schema}.job j
      -- Replays and redeliveries must not stop business writes, nor must the jobs behind a replay.
      where j.origin = 'fanout'
        and j.id > coalesce((excused ->> j.subscription_id::text)::bigint, 0)
        -- Nor must the jobs that a tenant's move holds.
        and j.due_at < (select {schema}.tenant_horizon())
        -- Nor must workflows that sleep or wait: they may be waiting for those very writes' events.
        and (j.due_at <= now() or {unfinished_step(job => j)} is null)
      order by j.id desc limit 2000000) live
  ),

  -- The tenant and type of each of these events.
  described as (
    select e.tenant, e.type
    from unfinished u
    cross join {schema}.event_at(u.seq, u.occurred_at) e
    where u.seq <= last_seq and u.occurred_at >= recent_from

    union all

    -- Events older than a week are read in chunks of one day and up to 2,000 seqs, because each
    -- lookup of such events needs a new plan; see `base/event_lookup.sql`.
    select e.tenant, e.type
    from (
      select array_agg(u.seq) as seqs, min(u.occurred_at) as first, max(u.occurred_at) as last
      from unfinished u
      where u.seq <= last_seq and u.occurred_at < recent_from
      group by date_trunc('day', u.occurred_at, 'UTC'), u.seq / 2000) chunk
    cross join {schema}.events_of_day(chunk.seqs, chunk.first, chunk.last) e
  ),

  -- Each grouping set leaves the other column null, so a row counts either a tenant or a type.
  counted as (
    select coalesce('tenant ' || e.tenant, 'type ' || e.type collate "default") as label,
      count(*) as events
    from described e
    group by grouping sets (e.tenant, e.type)
  )

  select jsonb_object_agg(c.label, c.events) into backlogs
  from counted c
  where c.label in (
    select l.scope || ' ' || l.name collate "default" from {schema}.backlog_limit l);

  with measured as materialized (
    select l.scope, l.name,
      coalesce((backlogs ->> (l.scope || ' ' || l.name))::bigint, 0) as backlog
    from {schema}.backlog_limit l
    for no key update skip locked
  )
  update {schema}.backlog_limit l
  set backlog = m.backlog, counted_seq = last_seq, measured_at = started_at,
    -- The next measurement is due after twenty times the duration of this one. Four minutes at
    -- most keep that below the five of `is_unmeasured`.
    due_at = started_at
      + greatest(interval '1 second', least(20 * (clock_timestamp() - started_at), '4 minutes')),
    -- A refusal begins at the limit, and ends at nine tenths of it.
    is_refusing = m.backlog >= l.backlog_max or l.is_refusing and m.backlog > 0.9 * l.backlog_max
  from measured m
  where l.scope = m.scope and l.name = m.name;

  perform {schema}.mark_limited_types();
  return true;
end
$$;

-- Sets a limit and measures its backlog, or removes the limit if `backlog_max` is null. Returns
-- 'set', 'removed' or 'not_found'.
create or replace function {schema}.limit_backlog(scope text, name text, backlog_max integer)
  returns text language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
begin
  -- `nullif` makes `check_text` refuse an empty tenant too, which it otherwise accepts.
  perform {schema}.check_text(scope, nullif(name, ''), bytes_max => 255, batch_position => null);
  if backlog_max not between 1 and 1000000 then
    perform {schema}.refuse('PR002', 'backlog_max', 'backlog_max: must be between 1 and 1,000,000');
  end if;

  -- Waits for a measurement that is under way.
  perform pg_advisory_xact_lock(hashtextextended({schema_literal} || ' backlogs', 11));
  delete from {schema}.backlog_limit l
    where l.scope = limit_backlog.scope and l.name = limit_backlog.name;

  if backlog_max is null then
    if not found then
      return 'not_found';
    end if;
    perform {schema}.mark_limited_types();
    return 'removed';
  end if;

  if scope = 'type' and not exists (select from {schema}.event_type t where t.type = name) then
    perform {schema}.check_undeclared(name, batch_position => null);
  end if;
  if (select count(*) from {schema}.backlog_limit) >= 1000 then
    perform {schema}.refuse('PR002', scope, scope || ': there are already 1,000 backlog limits',
      'Remove one with `postrider backpressure remove`.');
  end if;

  insert into {schema}.backlog_limit (scope, name, backlog_max)
    values (limit_backlog.scope, limit_backlog.name, limit_backlog.backlog_max);
  -- At the time infinity every measurement is due, so this measures now.
  perform {schema}.measure_backlogs(at => 'infinity');
  return 'set';
end
$$;
