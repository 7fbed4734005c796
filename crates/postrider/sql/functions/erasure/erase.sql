-- Erasure: clears or deletes the data of a tenant or subject, one short transaction at a time.
-- `src/admin/erasure.rs` calls `erase`, at the end of this file, until it is done.
--
-- The steps follow the data from owed events to finished jobs, so work that moves on meanwhile is
-- caught by a later step. A payload is cleared only once its jobs have ended, and an event is
-- deleted only after its jobs, which are found through it. Starting over therefore finds everything
-- that an interrupted erasure left. docs/operating/erasure.md classifies every table.
--
-- The parameter `w` is always the *selection*, a JSON object that says whose data is erased.
-- `erase_selection.sql` describes it. The other files of this folder are:
--
--   erase_selection.sql   which events and jobs are selected, and what all steps have in common
--   erase_events.sql      the steps for events
--   erase_rows.sql        the steps for jobs, schedules and adopted rows
--   erase_steps.sql       the steps for what workflows store
--   erase_neighbours.sql  the step for the errors of other customers' jobs
--   erase_names.sql       the step for all other rows which name the customer
--   erase_mentions.sql    the search for what is left

-- Adds up two sets of counts. A missing count is zero.
create or replace function {schema}.add_counts(one jsonb, other jsonb) returns jsonb
  language sql immutable as $$
  select jsonb_object_agg(n, coalesce((one ->> n)::bigint, 0) + coalesce((other ->> n)::bigint, 0))
  from unnest('{events,skipped_events,jobs,cancelled_jobs,endpoints,other_rows}'::text[]) n
$$;

-- Validates a selection and returns it as an object. An empty value is rejected, so that an unset
-- shell variable cannot widen the selection.
create or replace function {schema}.checked_selection(
  tenant text, subject text, payload jsonb, deletes boolean)
  returns jsonb language plpgsql as $$
declare
  w jsonb := jsonb_strip_nulls(
    jsonb_build_object('tenant', coalesce(tenant, ''), 'subject', subject, 'delete', deletes));
  live_subscriptions text;
begin
  if num_nonnulls(tenant, subject, payload) = 0 then
    perform {schema}.refuse('PR002', 'subject', 'a tenant, subject or payload is required');
  end if;

  perform {schema}.check_text('tenant', nullif(tenant, ''), 255, null) where tenant is not null;
  perform {schema}.check_text('subject', subject, 1024, null) where subject is not null;

  -- The JSON path asks for a number or a non-empty string, at any depth.
  if jsonb_typeof(payload) <> 'object' or pg_column_size(payload) > 8192
     or not payload @? 'strict $.** ? (@.type() == "number" || @.type() == "string" && @ != "")'
  then
    perform {schema}.refuse('PR002', 'payload',
      'payload: must be a JSON object of up to 8 kB with an identifying value, '
      'such as {"customer_id": 7}');
  end if;

  -- A whole tenant can be deleted only after its subscriptions.
  select string_agg(s.name, ', ' order by s.name) into live_subscriptions
    from {schema}.subscription s
    where deletes and subject is null and payload is null
      and s.tenant = checked_selection.tenant and s.deleted_at is null;
  if live_subscriptions is not null then
    perform {schema}.refuse('PR002', 'tenant',
      'tenant: still has subscriptions: ' || live_subscriptions,
      'Delete each with `postrider subscriptions delete NAME`.');
  end if;

  -- The payload is added last, because `jsonb_strip_nulls` would remove its nulls too.
  return case when payload is null then w else w || jsonb_build_object('payload', payload) end;
end
$$;

-- Validates a selection that may span all tenants. With `all_tenants`, the result has no `tenant`.
create or replace function {schema}.checked_selection(
  tenant text, subject text, payload jsonb, deletes boolean, all_tenants boolean)
  returns jsonb language plpgsql as $$
begin
  if all_tenants and (tenant is not null or num_nonnulls(subject, payload) = 0) then
    perform {schema}.refuse('PR002', 'all_tenants',
      'all_tenants: needs a subject or payload, and no tenant');
  end if;

  -- Removing the key '' changes nothing.
  return {schema}.checked_selection(tenant, subject, payload, deletes)
    - case when all_tenants then 'tenant' else '' end;
end
$$;

-- Returns the steps of an erasure, in order. `erase_batch` names the function of each.
--
--   adopted, schedules, groups  remove what could still become an event or a job
--   skip                        keeps owed events from being fanned out
--   cancel, await               cancel the unfinished jobs; `await` waits until they have ended
--   ends                        selects their discard and cancel events too
--   clear                       clears the payloads of events
--   neighbours                  clears the errors of other jobs that may quote the selected ones
--   finished                    clears or deletes the finished jobs
--   waits, children, copies     clear what other rows have copied
--   orphans                     deletes attempts that have lost their job
--   delete, names               delete the events, and the customer's name in other tables
--
-- `await` is repeated after `clear`, because until then a retry or replay can create more jobs.
--
-- `await` and `ends` are repeated after the first `ends`. That selects more events, whose
-- deliveries must be stopped too. Those may have children, which record discard or cancel events of
-- their own before they are stopped.
--
-- A dry run has `neighbours` last, because that step must know whether the others have found events
-- or jobs.
create or replace function {schema}.erasure_steps(deletes boolean, dry_run boolean) returns text[]
  language sql immutable as $$
  select
    case
      when dry_run and deletes then '{adopted,schedules,groups,skip,cancel,ends}'::text[]
      when dry_run then '{adopted,schedules,groups,skip,cancel,ends,clear}'
      else '{adopted,schedules,groups,skip,cancel,await,ends,await,ends,clear,await}'
    end
    || case when not dry_run then '{neighbours}'::text[] end
    || '{finished,waits,children,copies}'::text[]
    || case when not dry_run then '{orphans}'::text[] end
    || case when deletes then '{delete,names}'::text[] end
    || case when dry_run then '{neighbours}'::text[] end
$$;

-- Runs one chunk of a step, above the id `after`. `erase_selection.sql` explains the results.
create or replace function {schema}.erase_batch(w jsonb, step text, after bigint,
  out last bigint, out counts jsonb, out waits_for text) language plpgsql as $$
begin
  case step
    when 'adopted' then select * into last, counts from {schema}.erase_adopted(w, after);
    when 'schedules' then select * into last, counts from {schema}.erase_schedules(w, after);
    when 'groups' then select * into last, counts from {schema}.erase_groups(w, after);
    when 'skip' then select * into last, counts from {schema}.erase_owed(w, after);
    when 'cancel' then select * into last, counts from {schema}.erase_unfinished(w, after);
    when 'await' then
      select * into last, counts, waits_for from {schema}.erase_unfinished(w, after);
    when 'clear', 'delete' then
      select * into last, counts from {schema}.erase_events(w, after, step = 'delete');
    when 'ends' then select * into last, counts from {schema}.erase_end_events(w, after);
    when 'neighbours' then select * into last, counts from {schema}.erase_neighbours(w, after);
    when 'finished' then select * into last, counts from {schema}.erase_finished(w, after);
    when 'waits' then select * into last, counts from {schema}.erase_waits(w, after);
    when 'children' then select * into last, counts from {schema}.erase_children(w, after);
    when 'copies' then select * into last, counts from {schema}.erase_copies(w);
    when 'orphans' then select * into last from {schema}.erase_orphans(after);
    when 'names' then select * into last, counts from {schema}.erase_names(w);
    else perform {schema}.refuse('PR002', 'after',
      'after: is not the `next` value of this erasure');
  end case;
end
$$;

-- Locks and returns the unfinished erasure of a selection. Starts and logs one if there is none.
create or replace function {schema}.open_erasure(w jsonb, reference text, actor text, via text)
  returns {schema}.erasure language plpgsql as $$
declare
  hash bytea := sha256(convert_to(w::text, 'UTF8'));
  opened {schema}.erasure;
begin
  update {schema}.erasure e
    set continued_at = clock_timestamp(), reference = coalesce(open_erasure.reference, e.reference)
    where e.selection_hash = hash returning e.* into opened;
  if found then
    return opened;
  end if;

  -- An interrupted erasure can be continued for 30 days.
  delete from {schema}.erasure e where e.continued_at < now() - interval '30 days';
  insert into {schema}.erasure as e (selection_hash, reference)
    values (hash, open_erasure.reference)
    on conflict do nothing returning e.* into opened;
  if not found then
    -- Another caller has just started the same erasure. `erase` catches this error, and has its own
    -- caller try again.
    raise lock_not_available;
  end if;

  insert into {schema}.audit (at, actor, via, action, target)
    values (clock_timestamp(), open_erasure.actor, open_erasure.via, 'data.erase_start',
      concat('erasure ', opened.id, ' (' || reference || ')'));
  return opened;
end
$$;

-- Ends an erasure, and returns the id of its receipt in the audit log.
create or replace function {schema}.close_erasure(id bigint, deletes boolean, actor text, via text)
  returns bigint language sql as $$
  with closed as (delete from {schema}.erasure e where e.id = close_erasure.id returning e.*)

  insert into {schema}.audit as a (at, actor, via, action, target)
  select clock_timestamp(), close_erasure.actor, close_erasure.via, 'data.erase',
    format('erasure %s%s %s events: %s (%s skipped), jobs: %s (%s cancelled)',
      c.id, ' (' || c.reference || ')',
      case when deletes then 'deleted' else 'cleared' end,
      c.counts -> 'events', c.counts -> 'skipped_events',
      c.counts -> 'jobs', c.counts -> 'cancelled_jobs')
    || concat(
      ', endpoints: ' || nullif(c.counts ->> 'endpoints', '0'),
      ', other rows: ' || nullif(c.counts ->> 'other_rows', '0'))
  from closed c
  returning a.id
$$;

-- Runs the next chunk of an erasure. `place` is null in the first call, and the caller passes it
-- back until `is_done`. If `waits_for` is set, the caller pauses first. A dry run writes nothing,
-- so its `counts` must be passed back too. The elements of `place` are:
--
--   1  the erasure's id, or 0 in a dry run
--   2  the number of the step in `erasure_steps`
--   3  the last id that the step has read
--   4  the `seq` of the last event to erase
create or replace function {schema}.erase(
  tenant text, subject text, payload jsonb, deletes boolean, dry_run boolean, reference text,
  actor text, via text, inout place bigint[], inout counts jsonb, all_tenants boolean,
  out is_done boolean, out waits_for text, out receipt bigint)
  language plpgsql security definer
  set search_path = pg_catalog, pg_temp set timezone = 'UTC' set lock_timeout = '100ms' as $$
declare
  w jsonb := {schema}.checked_selection(tenant, subject, payload, deletes, all_tenants);
  steps text[] := {schema}.erasure_steps(deletes, dry_run);
  opened {schema}.erasure;
  chunk record;
  next_place bigint[] := place;
  total jsonb := counts;
begin
  perform {schema}.check_text('reference', reference, 128, null) where reference is not null;
  perform {schema}.refuse_erasure_in_move(w ->> 'tenant');

  if not dry_run then
    opened := {schema}.open_erasure(w, reference, coalesce(actor, session_user), via);
    total := opened.counts;
  end if;

  -- The erasure continues only if `place` has its id and the number of a step. Otherwise, and so
  -- also if `place` is null, it starts with the first step.
  if (place[1] = coalesce(opened.id, 0) and place[2] > 0) is not true then
    next_place := array[coalesce(opened.id, 0), 1, 0, 0];
    total := opened.counts;
  end if;

  -- `erase_neighbours` must know whether anything was found so far.
  if steps[next_place[2]] = 'neighbours'
      and (total ->> 'events')::bigint + (total ->> 'jobs')::bigint > 0 then
    w := w || '{"has_found": true}';
  end if;

  select * into chunk
    from {schema}.erase_batch(
      w || jsonb_build_object('dry_run', dry_run, 'last_seq', next_place[4]),
      steps[next_place[2]],
      next_place[3]);
  total := {schema}.add_counts(total, chunk.counts);

  -- Until the first step ends, adopted rows can still become events, so the last `seq` moves on.
  if next_place[2] = 1 then
    next_place[4] := (select s.last_value from {schema}.event_seq s);
  end if;

  -- Goes on after the `last` id, or at the start of the next step if `last` is null. A chunk that
  -- waits leaves the place as it is, and so is read again.
  if chunk.waits_for is null then
    next_place[2:3] :=
      array[next_place[2] + (chunk.last is null)::integer, coalesce(chunk.last, 0)];
  end if;

  is_done := next_place[2] > cardinality(steps);
  if not dry_run then
    update {schema}.erasure e set counts = total where e.id = opened.id;
    if is_done then
      receipt := {schema}.close_erasure(opened.id, deletes, coalesce(actor, session_user), via);
    end if;
  end if;

  select next_place, total, chunk.waits_for into place, counts, waits_for;
exception when lock_not_available or deadlock_detected then
  select false, 'a lock that another transaction holds' into is_done, waits_for;
end
$$;
