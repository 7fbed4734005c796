-- Finds the event that ends a wait, for `search_wait` and `judge_wait` in `waits.sql`. That is the
-- oldest event which fits the wait, and has not ended another wait of its job. `w` is always the
-- wait's row of `job_step`.
--
-- The search reads `listed_event` (see `wait_listing.sql`). A *stream* is the events there with one
-- tenant, type and subject, and is named by their hash. A wait *hears* the tenants and types that
-- fit it, and reads a stream for each combination (see `wait_selection.sql`).
--
-- A subject may have many events that do not count, so a search stores its *position* in the wait's
-- row. The wait's next search continues there, and so does the job's next wait for the same events.
--
--   event_occurred_at  the time of the position
--   search_seq         its seq, while the wait is open
--   event_seq          its seq, once the wait has its event
--   listed_up_to       the highest id in `listed_event` that the search has seen. An event with a
--                      higher id was not examined, even if it lies before the position.
--
-- `unnest((select streams))` hides the array's length from the planner, which would otherwise plan
-- the statement anew for each short array.

-- Returns those `streams` of the wait `w` that have listed events, and as `last_id` the highest id
-- of those events in `listed_event`, or 0. Only one transaction lists at a time, so events that are
-- listed later have higher ids.
create or replace function {schema}.listed_streams(
  w {schema}.job_step, out streams bigint[], out last_id bigint) language plpgsql stable as $$
declare
  stream bigint;
begin
  last_id := 0;

  foreach stream in array {schema}.wait_streams(w) loop
    if exists (select from {schema}.listed_event listed where listed.subject_hash = stream) then
      streams := streams || stream;
      last_id := greatest(last_id, (
        select listed.id
        from {schema}.listed_event listed
        where listed.subject_hash = stream and listed.id is not null
        order by listed.id desc
        limit 1));
    end if;
  end loop;
end
$$;

-- Returns the time and the seq at which the search of the wait `w` starts.
create or replace function {schema}.search_start(
  w {schema}.job_step, streams bigint[], out occurred_at timestamptz, out seq bigint)
  language plpgsql stable as $$
declare
  -- The wait whose position is used.
  earlier {schema}.job_step := w;
begin
  -- A wait without a position of its own uses that of the job's last wait for the same events.
  if w.search_seq is null then
    select s.event_occurred_at, s.event_seq, s.listed_up_to, s.since, s.selection
      into earlier.event_occurred_at, earlier.search_seq, earlier.listed_up_to, earlier.since,
        earlier.selection
      from {schema}.job_step s
      where s.job_id = w.job_id and s.subject_hash = w.subject_hash and s.event_seq is not null
      order by s.event_seq desc
      limit 1;
  end if;

  -- The search starts at the beginning if there is no position. It does so too if the earlier wait
  -- may have passed over events that count for this one, because it had a later `since`, or other
  -- types or another filter.
  if earlier.listed_up_to is null
    or earlier.since > coalesce(w.since, '-infinity')
    or earlier.selection is distinct from w.selection
  then
    occurred_at := '-infinity';
    seq := 0;
    return;
  end if;

  -- It starts at the position, or at an older event that committed late and so was listed
  -- afterwards.
  select candidate.occurred_at, candidate.seq
    into occurred_at, seq
    from (
      select earlier.event_occurred_at, earlier.search_seq
      union all
      select later.*
      from unnest((select streams)) stream(hash)
      cross join lateral (
        select listed.occurred_at, listed.seq
        from {schema}.listed_event listed
        where listed.subject_hash = stream.hash and listed.id > earlier.listed_up_to
        order by listed.id) later) candidate(occurred_at, seq)
    order by 1, 2
    limit 1;
end
$$;

-- Returns whether the event `seq` has ended one of a job's waits.
create or replace function {schema}.has_had_event(job bigint, seq bigint) returns boolean
  language plpgsql stable as $$
begin
  -- The row comparison and the order make the plan use the index job_step_to_renumber, so that it
  -- does not read all steps of the job.
  return seq is not null and (
    select s.event_seq = seq and s.job_id = job
    from {schema}.job_step s
    where (s.event_seq, s.job_id) >= (seq, job) and s.event_seq is not null
    order by s.event_seq, s.job_id
    limit 1) is true;
end
$$;

-- Keeps the event `event_id` from ending any wait of a job again, provided that it has ended the
-- wait `name`. The caller has locked the job, and then deletes that wait.
--
-- The job's row without a name lists the latest 1,000 such events by their ids, because a tenant's
-- move changes their seqs.
create or replace function {schema}.pass_over_event(job_id bigint, name text, event_id uuid)
  returns void language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
begin
  insert into {schema}.job_step as unnamed
      (job_id, name, tenant, started_at, finished_at, check_at, passed_event_ids)
    select s.job_id, '', s.tenant, now(), now(), {schema}.next_step_check(now()), array[event_id]
    from {schema}.job_step s
    where s.job_id = pass_over_event.job_id
      and s.name = pass_over_event.name
      and {has_heard_event(step => s)}
      and s.output ->> 'id' = event_id::text
    on conflict on constraint a_step_is_stored_once do update
      set passed_event_ids = (excluded.passed_event_ids || unnamed.passed_event_ids)[1:1000];
end
$$;

-- Returns the event at `seq` and `occurred_at` if it can end the wait `w`, and otherwise null.
-- `own_seq` is the event that the job itself delivers, which ends none of its waits.
create or replace function {schema}.unused_event(
  w {schema}.job_step, own_seq bigint, seq bigint, occurred_at timestamptz)
  returns {schema}.event language plpgsql stable as $$
declare
  e {schema}.event;
begin
  if seq = own_seq or {schema}.has_had_event(w.job_id, seq) then
    return null;
  end if;

  select * into e from {schema}.event_at(unused_event.seq, unused_event.occurred_at);

  -- Rejects an event that is erased, or that only has the same hash as the wait's events. `is not
  -- true` also rejects an event that is gone, whose fields are all null.
  if (e.subject = w.subject
      and {schema}.hears_tenant(w, e.tenant)
      and {schema}.hears_type(w, e.type)
      and e.headers -> 'postrider-erased' is null) is not true
  then
    return null;
  -- An operator has passed over the event, with `pass_over_event`.
  elsif (
    select e.id = any(unnamed.passed_event_ids)
    from {schema}.job_step unnamed
    where unnamed.job_id = w.job_id and unnamed.name = '')
  then
    return null;
  elsif w.selection is null then
    return e;
  end if;

  -- A selection may have types with different retentions, and a filter. The filter's verdict is
  -- null for an event that passes.
  return case
    when e.occurred_at >= now() - {schema}.retention_of(e.type)
      and {filter_verdict(filter => (w.selection ->> 'filter')::jsonpath, event => e)} is null
    then e
  end;
end
$$;

-- Returns the time of the oldest event that may count for the wait `w`: its `since`, but no earlier
-- than the retention of its type. A wait with a `selection` may hear many types, so it passes the
-- glob `**`, which gives the longest retention of any type.
create or replace function {schema}.counts_since(w {schema}.job_step) returns timestamptz
  language sql stable as $$
  select greatest(w.since,
    now() - {schema}.retention_of(case when w.selection is null then w.type else '**' end))
$$;

-- Searches the listed events in the `streams` of the wait `w`, oldest first. It gives up once it
-- has passed over `passed_max` events that do not count.
--
-- Returns the `event` if it has found one, and how many events it has `passed` over. `occurred_at`
-- and `seq` are the position after the last of those, or null if there was none.
create or replace function {schema}.search_streams(
  w {schema}.job_step, streams bigint[], passed_max integer,
  out event {schema}.event, out occurred_at timestamptz, out seq bigint, out passed integer)
  language plpgsql stable as $$
declare
  since timestamptz := {schema}.counts_since(w);
  own_seq bigint := (select j.event_seq from {schema}.job j where j.id = w.job_id);
  reached record := {schema}.search_start(w, streams);
begin
  passed := 0;
  if reached.occurred_at < since then
    reached.occurred_at := since;
    reached.seq := 0;
  end if;

  -- Each turn probes every stream for its next event, and takes the oldest of those. A single query
  -- could get a plan that reads and sorts all events of the subject.
  while passed < passed_max loop
    select head.*
      into reached
      from unnest((select streams)) stream(hash)
      cross join lateral (
        select listed.occurred_at, listed.seq
        from {schema}.listed_event listed
        where listed.subject_hash = stream.hash
          and (listed.occurred_at, listed.seq) >= (reached.occurred_at, reached.seq)
        order by listed.occurred_at, listed.seq
        limit 1) head
      order by 1, 2
      limit 1;
    exit when not found;

    event := {schema}.unused_event(w, own_seq, reached.seq, reached.occurred_at);
    exit when event.seq is not null;

    reached.seq := reached.seq + 1;
    occurred_at := reached.occurred_at;
    seq := reached.seq;
    passed := passed + 1;
  end loop;
end
$$;

-- Replaces the `event` that a search has found by an older, unlisted event that can end the wait
-- `w`, if there is one. An event can overtake an older one in three ways: relays commit in any
-- order, a scan may pass an event that commits late, and the past of a newly awaited type is listed
-- ahead of its fan-out.
--
-- `unlisted` is a result of `read_unlisted`, or null to have it read here. The returned `event` is
-- null if the answer is not known yet: there are too many unlisted events to read, or the search
-- has `passed` over `passed_max` of them.
create or replace function {schema}.search_overtaken(
  w {schema}.job_step, inout event {schema}.event, unlisted jsonb, passed_max integer,
  out passed integer) language plpgsql stable as $$
declare
  stream jsonb;
  since timestamptz;
  own_seq bigint;
  occurred_at timestamptz;
  seq bigint;
  older {schema}.event;
begin
  passed := 0;
  if unlisted is null then
    unlisted := {schema}.read_unlisted(event.occurred_at, event.seq - 1, w.subject);
  end if;

  -- The answer is not known if `unlisted` may lack events with a lower seq than `event`.
  if event.seq > (unlisted -> 'complete_below')::bigint then
    event := null;
    return;
  end if;

  -- Here a stream is the array of `[occurred_at, seq]` that `read_unlisted` gives for one tenant
  -- and type. The loop takes those that the wait hears.
  for stream in
    select by_type.value
    from (select w.tenant union select '') tenants(tenant)
    cross join
      jsonb_each(unlisted -> {schema}.subject_hash(tenants.tenant, '*', w.subject)::text) by_type
    where {schema}.hears_tenant(w, tenants.tenant) and {schema}.hears_type(w, by_type.key)
  loop
    since := {schema}.counts_since(w);
    own_seq := (select j.event_seq from {schema}.job j where j.id = w.job_id);

    for place in 0 .. jsonb_array_length(stream) - 1 loop
      occurred_at := stream #>> array[place::text, '0'];
      seq := stream #>> array[place::text, '1'];
      exit when (occurred_at, seq) >= (event.occurred_at, event.seq);

      older := case
        when occurred_at >= since then {schema}.unused_event(w, own_seq, seq, occurred_at)
      end;
      if older.seq is not null then
        event := older;
        exit;
      end if;

      passed := passed + 1;
      if passed = passed_max then
        event := null;
        return;
      end if;
    end loop;
  end loop;
end
$$;

-- Returns the first event that can end the wait `w` among up to 10,000 whose fan-out has failed, or
-- null. Such events are not listed.
create or replace function {schema}.search_failed_fanouts(w {schema}.job_step)
  returns {schema}.event language plpgsql stable as $$
declare
  since timestamptz := {schema}.counts_since(w);
  own_seq bigint := (select j.event_seq from {schema}.job j where j.id = w.job_id);
  candidate record;
  e {schema}.event;
begin
  for candidate in
    select f.seq, f.occurred_at
    from {schema}.fanout_failure f
    where {schema}.hears_tenant(w, f.tenant)
      and f.occurred_at >= since
      and (f.type is null or {schema}.hears_type(w, f.type))
    order by f.seq
    limit 10000
  loop
    e := {schema}.unused_event(w, own_seq, candidate.seq, candidate.occurred_at);
    exit when e.seq is not null;
  end loop;

  return e;
end
$$;

-- Stores the search position of the open wait `w`. The position only saves later work, so nothing
-- is stored if the wait's row is locked or has changed.
create or replace function {schema}.keep_search_position(w {schema}.job_step) returns void
  language plpgsql as $$
begin
  -- There is no position if the search has passed over unlisted events only.
  if w.search_seq is null then
    return;
  end if;

  update {schema}.job_step stored
    set event_occurred_at = w.event_occurred_at,
      search_seq = w.search_seq,
      listed_up_to = w.listed_up_to
    where stored.ctid = (
      select s.ctid
      from {schema}.job_step s
      where s.job_id = w.job_id and s.name = w.name and {schema}.is_same_wait(s, w)
      for no key update skip locked);
end
$$;

-- Returns whether the wait `w` is still open, and has not changed since it was read as `earlier`.
create or replace function {schema}.is_same_wait(w {schema}.job_step, earlier {schema}.job_step)
  returns boolean language sql immutable as $$
  select w.finished_at is null
    and (w.subject_hash, w.started_at, w.since, w.kind, w.selection) is not distinct from
      (earlier.subject_hash, earlier.started_at, earlier.since, earlier.kind, earlier.selection)
$$;
