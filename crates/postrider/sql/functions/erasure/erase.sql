-- Erasure: clears or deletes the data of a tenant or subject, one short transaction at a time.
--
-- The steps follow the data from owed events to finished jobs, so work that moves on meanwhile is
-- caught by a later step. A payload is cleared only once its jobs have ended, and an event is
-- deleted only after its jobs, which are found through it. Starting over therefore finds everything
-- that an interrupted erasure left. docs/operating/erasure.md classifies every table.

-- Returns the names of a selected tenant's deleted subscriptions, unless they are in use again.
create or replace function {schema}.former_subscriptions(w jsonb) returns text[]
  language sql stable as $$
  select array(
    select unnest(array_append(s.former_names, s.name)) from {schema}.subscription s
    where not w ?| '{subject,payload}' and s.tenant = w ->> 'tenant'
    except select unnest(array_append(s.former_names, s.name)) from {schema}.subscription s
    where s.deleted_at is null)
$$;

-- Lists the other rows that name a customer, and the assignment that removes the name; without one,
-- the row is deleted. In a condition, $1 is the tenant (null for all), $2 the subject, $3 whether
-- the whole tenant is selected, $4 and $5 the names and ids of its subscriptions, and $6 the ids of
-- its lanes. Rows that engines wait for come last.
create or replace function {schema}.erasure_rules()
  returns table (source text, condition text, assignment text) language sql immutable as $$ values
  -- A key's entry escapes a slash in its tenant, except in programs before schema 46.
  ('audit',
    $if$ $3 and (target = 'tenant/' || $1 or strpos(target || ',', ', tenant ' || $1 || ',') > 0
        or substring(target from '^(?:subscription/|jobs of )([^/,]+)') = any($4)
        or target in (select 'source/' || s.name collate "default" from {schema}.source s where s.tenant = $1))
      or target like 'subscription/%/%/%' and exists (
        select from substring(target from '^subscription/[^/]+/(.*)') rest,
          unnest(array[coalesce($1, split_part(rest, '/', 1)), replace(replace($1, '%', '%25'), '/', '%2F')]) tenant
        where case when $3 then starts_with(rest, tenant || '/') else rest = tenant || '/' || $2 end)$if$,
    $set$target = 'erased'$set$),
  ('audit', $if$ $3 and via = 'portal' and actor = 'tenant ' || $1 $if$,
    $set$actor = 'erased'$set$),
  ('applied', 'subscription_id = any($5)', null),
  ('alert', $if$ $3 and (details ->> 'tenant' = $1 or about = any($4))$if$, null),
  ('backlog_limit', $if$ $3 and scope = 'tenant' and name = $1 $if$, null),
  -- Emptying its range ends an unfinished replay.
  ('replay',
    $if$ last_seq >= 0 and case when $3 then tenant = $1 else key = $2 and coalesce(tenant = $1, true) end$if$,
    $set$key = 'erased', tenant = null, last_seq = -1, max_seq = -1$set$),
  ('endpoint', '$3 and tenant = $1', null),
  ('source', '$3 and tenant = $1', null),
  ('subscription', 'id = any($5)', $set$name = 'erased-' || id, tenant = null, filter = null,
    former_names = null, settings = '{}', filter_error = null, filter_error_at = null$set$),
  -- Triggers have just saved the old settings of the endpoints and subscriptions.
  ('routing_history',
    $if$ $3 and (settings ->> 'tenant' = $1 or source = 'subscription' and key = any($5::text[]))$if$, null),
  -- The hashes stay, or an import would bring an erased tenant's endpoints back.
  ('former_endpoint', '$3 and tenant = $1', 'tenant = null'),
  -- Lanes are reset, not deleted, because they may have other jobs. Engines delete empty lanes.
  ('lane', 'id = any($6)', 'tenant = null, key = null, next_due_at = now(), version = version + 1,
    held = null, held_reason = null, held_until = null, held_at = null, held_job_id = null,
    running_max = null, rate_jobs = null, rate_per_ms = null')
$$;

-- Applies `erasure_rules`. Counts first, so that the rows which triggers add are not counted.
create or replace function {schema}.erase_names(w jsonb,
  out last bigint, out counts jsonb) language plpgsql as $$
declare
  is_whole boolean := not w ?| '{subject,payload}';
  names text[] := {schema}.former_subscriptions(w);
  ids integer[] := array(select s.id from {schema}.subscription s
    where is_whole and s.tenant = w ->> 'tenant' and s.deleted_at is not null);
  lanes bigint[] := array(
    select l.id from {schema}.lane l join {schema}.subscription s on s.id = l.subscription_id
    where (l.tenant = w ->> 'tenant' or not w ? 'tenant')
      and case when is_whole then s.lane_by is distinct from 'subscription'
      else l.key = w ->> 'subject' and s.lane_by = 'key' and s.name <> 'webhook.delivery' end);
  rule record;
  matches bigint;
begin
  for rule in select * from {schema}.erasure_rules() loop
    execute format('select count(*) from %s.%I where %s', {schema_literal}, rule.source,
      rule.condition)
      into matches using w ->> 'tenant', w ->> 'subject', is_whole, names, ids, lanes;
    counts := {schema}.add_counts(counts,
      jsonb_build_object(case rule.source when 'endpoint' then 'endpoints' else 'other_rows' end,
        matches));
  end loop;

  if (w -> 'dry_run')::boolean then
    return;
  end if;

  for rule in select * from {schema}.erasure_rules() loop
    execute format(case when rule.assignment is null then 'delete from %s.%I where %s'
        else 'update %s.%I set %4$s where %3$s' end, {schema_literal}, rule.source, rule.condition,
          rule.assignment)
      using w ->> 'tenant', w ->> 'subject', is_whole, names, ids, lanes;
  end loop;

  -- With a link, the customer could create endpoints again.
  if is_whole then
    {revoke_portal_links(tenant => w ->> 'tenant')};
  end if;

  perform {schema}.mark_limited_types();
end
$$;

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
  w jsonb := jsonb_strip_nulls(jsonb_build_object('tenant', coalesce(tenant, ''),
    'subject', subject, 'delete', deletes));
  live text;
begin
  if num_nonnulls(tenant, subject, payload) = 0 then
    perform {schema}.refuse('PR002', 'subject', 'a tenant, subject or payload is required');
  end if;

  perform {schema}.check_text('tenant', nullif(tenant, ''), 255, null) where tenant is not null;
  perform {schema}.check_text('subject', subject, 1024, null) where subject is not null;
  if jsonb_typeof(payload) <> 'object' or pg_column_size(payload) > 8192
     or not payload @? 'strict $.** ? (@.type() == "number" || @.type() == "string" && @ != "")'
  then
    perform {schema}.refuse('PR002', 'payload',
      'payload: must be a JSON object of up to 8 kB with an identifying value, '
      'such as {"customer_id": 7}');
  end if;

  select string_agg(s.name, ', ' order by s.name) into live from {schema}.subscription s
    where deletes and subject is null and payload is null and s.tenant = checked_selection.tenant
      and s.deleted_at is null;
  if live is not null then
    perform {schema}.refuse('PR002', 'tenant', 'tenant: still has subscriptions: ' || live,
      'Delete each with `postrider subscriptions delete NAME`.');
  end if;

  return case when payload is null then w else w || jsonb_build_object('payload', payload) end;
end
$$;

-- Like the `checked_selection` above, but with `all_tenants` the selection has no tenant.
create or replace function {schema}.checked_selection(
  tenant text, subject text, payload jsonb, deletes boolean, all_tenants boolean)
  returns jsonb language plpgsql as $$
begin
  if all_tenants and (tenant is not null or num_nonnulls(subject, payload) = 0) then
    perform {schema}.refuse('PR002', 'all_tenants',
      'all_tenants: needs a subject or payload, and no tenant');
  end if;
  return {schema}.checked_selection(tenant, subject, payload, deletes) - case when all_tenants
    then 'tenant' else '' end;
end
$$;

-- Returns the steps of an erasure, in order. Jobs are looked for again after `clear`, because until
-- then a retry or replay can create more. `ends` selects further events, whose deliveries may have
-- children that record such events before they are stopped. A dry run counts `neighbours` last,
-- because it must know by then whether it has found events or jobs.
create or replace function {schema}.erasure_steps(deletes boolean, dry_run boolean) returns text[]
  language sql immutable as $$
  select case when dry_run and deletes
      then '{adopted,schedules,groups,skip,cancel,ends}'::text[]
      when dry_run then '{adopted,schedules,groups,skip,cancel,ends,clear}'
      else '{adopted,schedules,groups,skip,cancel,await,ends,await,ends,clear,await}' end
    || case when not dry_run then '{neighbours}'::text[] end
    || '{finished,waits,children,copies}'::text[]
    || case when not dry_run then '{orphans}'::text[] end
    || case when deletes then '{delete,names}'::text[] end
    || case when dry_run then '{neighbours}'::text[] end
$$;

-- Runs one chunk of a step.
create or replace function {schema}.erase_batch(w jsonb, step text, after bigint,
  out last bigint, out counts jsonb, out waits_for text) language plpgsql as $$
begin
  case step
    when 'adopted' then select * into last, counts from {schema}.erase_adopted(w, after);
    when 'schedules' then select * into last, counts from {schema}.erase_schedules(w, after);
    when 'groups' then select * into last, counts from {schema}.erase_groups(w, after);
    when 'skip' then select * into last, counts from {schema}.erase_owed(w, after);
    when 'cancel' then select * into last, counts from {schema}.erase_unfinished(w, after);
    when 'await' then select * into last, counts, waits_for
      from {schema}.erase_unfinished(w, after);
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

  delete from {schema}.erasure e where e.continued_at < now() - interval '30 days';
  insert into {schema}.erasure as e (selection_hash, reference)
    values (hash, open_erasure.reference)
    on conflict do nothing returning e.* into opened;
  if not found then
    raise lock_not_available;
  end if;

  insert into {schema}.audit (at, actor, via, action, target)
    values (clock_timestamp(), open_erasure.actor, open_erasure.via,
    'data.erase_start', concat('erasure ', opened.id, ' (' || reference || ')'));
  return opened;
end
$$;

-- Ends an erasure, and returns the id of its receipt in the audit log.
create or replace function {schema}.close_erasure(id bigint, deletes boolean, actor text, via text)
  returns bigint language sql as $$
  with closed as (delete from {schema}.erasure e where e.id = close_erasure.id returning e.*)
  insert into {schema}.audit as a (at, actor, via, action, target)
  select clock_timestamp(), close_erasure.actor, close_erasure.via, 'data.erase',
    format('erasure %s%s %s events: %s (%s skipped), jobs: %s (%s cancelled)', c.id,
      ' (' || c.reference || ')', case when deletes then 'deleted' else 'cleared' end,
      c.counts -> 'events', c.counts -> 'skipped_events',
      c.counts -> 'jobs', c.counts -> 'cancelled_jobs')
    || concat(', endpoints: ' || nullif(c.counts ->> 'endpoints', '0'),
      ', other rows: ' || nullif(c.counts ->> 'other_rows', '0'))
  from closed c returning a.id
$$;

-- Runs the next chunk of an erasure. `place` holds the erasure's id (0 in a dry run), the step, the
-- last id read and the last event to erase. Pass it back until `is_done`; the place of any other
-- erasure starts over. A dry run writes nothing, so its `counts` must be passed back too.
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
  batch record;
  next_place bigint[] := place;
  total jsonb := counts;
begin
  perform {schema}.check_text('reference', reference, 128, null) where reference is not null;
  perform {schema}.refuse_erasure_in_move(w ->> 'tenant');
  if not dry_run then
    opened := {schema}.open_erasure(w, reference, coalesce(actor, session_user), via);
    total := opened.counts;
  end if;

  if (place[1] = coalesce(opened.id, 0) and place[2] > 0) is not true then
    next_place := array[coalesce(opened.id, 0), 1, 0, 0];
    total := opened.counts;
  end if;

  if steps[next_place[2]] = 'neighbours'
      and (total ->> 'events')::bigint + (total ->> 'jobs')::bigint > 0 then
    w := w || '{"has_found": true}';
  end if;

  select * into batch from {schema}.erase_batch(
    w || jsonb_build_object('dry_run', dry_run, 'last_seq', next_place[4]), steps[next_place[2]],
    next_place[3]);
  total := {schema}.add_counts(total, batch.counts);

  -- Until the first step ends, adopted rows can still become events.
  if next_place[2] = 1 then
    next_place[4] := (select s.last_value from {schema}.event_seq s);
  end if;

  if batch.waits_for is null then
    next_place[2:3] := array[next_place[2] + (batch.last is null)::integer,
      coalesce(batch.last, 0)];
  end if;

  is_done := next_place[2] > cardinality(steps);
  if not dry_run then
    update {schema}.erasure e set counts = total where e.id = opened.id;
    if is_done then
      receipt := {schema}.close_erasure(opened.id, deletes, coalesce(actor, session_user), via);
    end if;
  end if;

  select next_place, total, batch.waits_for into place, counts, waits_for;
exception when lock_not_available or deadlock_detected then
  select false, 'a lock that another transaction holds' into is_done, waits_for;
end
$$;
