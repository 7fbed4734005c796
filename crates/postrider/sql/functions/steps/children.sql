-- Children: jobs that a step starts and waits for.
--
-- They are a closed group of the type `postrider.children`, whose finish calls the parent's wait
-- instead of recording an event. The step names the group as its subject, so no id links the two,
-- and a move has none to translate.
--
-- Every unfinished child is marked `is_awaited`, so a trigger sees its end whoever ends it, and
-- copies its output to its row of `group_member`. The copy lasts as long as the parent's step. An
-- `error` there outlasts a retry of the child until the parent collects again, so that all its runs
-- get the same results. An erasure removes the copy, and the parent then gets null for it.

-- Returns whether a child has completed, also if its output was erased since.
create or replace function {schema}.has_child_completed(m {schema}.group_member) returns boolean
  language sql stable as $$
  select m.output is not null
    or m.job_id is not null and m.ended_as is null and coalesce(m.error, '[erased]') = '[erased]'
      and (select true from {schema}.job j where j.id = m.job_id) is null
$$;

-- Returns the hashes of the subjects and keys of an unfinished job and its ancestors.
create or replace function {schema}.owner_hashes(job_id bigint) returns bigint[]
  language plpgsql stable as $$
declare
  parent record;
  names text[];
  inherited bigint[];
begin
  select j.key, j.event_seq, j.event_occurred_at into parent from {schema}.job j where j.id = job_id;
  if parent.event_seq is null then
    names := array[parent.key];
    select l.owner_hashes into inherited from ({step_of_child(child => owner_hashes.job_id)}) l;
  else
    select array[e.subject::text, e.key::text] into names
      from {schema}.event_at(parent.event_seq, parent.event_occurred_at) e;
  end if;

  -- Of a very long line of jobs, the first are kept.
  return nullif((inherited || array(
    select distinct hashtextextended(n, 0) from unnest(names) n
    where n is not null and hashtextextended(n, 0) <> all(coalesce(inherited, '{}'))))[1:100], '{}');
end
$$;

-- Returns the group of a step's children, or null if it was erased.
create or replace function {schema}.children_of(w {schema}.job_step) returns {schema}.job_group
  language plpgsql stable security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
begin
  return (select g from {schema}.job_group g where g.tenant = w.tenant and g.name = w.subject);
end
$$;

create or replace function {schema}.have_children_ended(w {schema}.job_step) returns boolean
  language plpgsql stable as $$
declare
  g {schema}.job_group := {schema}.children_of(w);
begin
  return g.id is null or g.finished_at is not null;
end
$$;

-- Enqueues children, from the index `first_place` on. The transaction that begins with index 0
-- stores the step, and must add all of them. Returns false, and changes nothing, if an earlier run
-- has started them.
create or replace function {schema}.start_children(
  job_id bigint, token bigint, name text, jobs jsonb, first_place integer, is_detached boolean,
  shift interval, digests bytea)
  returns boolean language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  job_tenant text := {schema}.hold_job(job_id, token);
  w {schema}.job_step;
  new_group bigint;
  ids bigint[];
  ordered_lanes bigint[];
begin
  select * into w from {schema}.job_step s
    where s.job_id = start_children.job_id and s.name = start_children.name and s.kind = 'children';
  if found and first_place = 0 then
    return false;
  elsif found then
    new_group := ({schema}.children_of(w)).id;
  else
    w.job_id := job_id;
    w.lease_token := token;
    w.name := name;
    w.tenant := job_tenant;
    w.due_at := now() + shift + interval '365 days';
    w.kind := 'children';
    w.digests := digests;
    w.type := 'postrider.children';
    w.subject := 'children:' || gen_random_uuid();
    perform {schema}.store_wait(w, now() + shift);

    insert into {schema}.job_group as g (tenant, name, closed_at, type, is_detached, owner_hashes)
      values (w.tenant, w.subject, clock_timestamp(), w.type, start_children.is_detached,
        {schema}.owner_hashes(job_id))
      returning g.id into new_group;
  end if;

  ids := array(
    select e.job_id from {schema}.enqueue_many({schema}.as_children(jobs, job_tenant)) e
    order by e.batch_place);
  with marked as (
    update {schema}.job j set is_awaited = true where j.id = any((select ids)::bigint[])
    returning j.lane_id, j.place
  )
  select array_agg(m.lane_id) into ordered_lanes from marked m where m.place is not null;
  if ordered_lanes is not null then
    perform {schema}.check_child_lanes(job_id, ordered_lanes);
  end if;

  insert into {schema}.group_member (group_id, job_id, was_found, place)
    select new_group, i.id, false, first_place + i.number - 1
    from unnest((select ids)) with ordinality i(id, number);
  return true;
end
$$;

-- Rejects children in an ordered lane of their parent or its ancestors, which would wait for each
-- other for ever.
create or replace function {schema}.check_child_lanes(parent bigint, lanes bigint[]) returns void
  language plpgsql as $$
begin
  while parent is not null loop
    if (select j.lane_id = any(lanes) from {schema}.job j where j.id = parent) then
      perform {schema}.refuse('PR002', 'key',
        format('key: a child would be in order behind job %s, which waits for it', parent),
        'Give the child another key or kind.');
    end if;

    parent := (select l.parent_id from ({step_of_child(child => parent)}) l);
  end loop;
end
$$;

-- Gives jobs their parent's tenant, and rejects the options that a child cannot have.
create or replace function {schema}.as_children(jobs jsonb, tenant text) returns jsonb
  language plpgsql as $$
begin
  if jobs @? '$[*] ? (@.group.type() != "null" || @.unique_by.type() != "null")' then
    perform {schema}.refuse('PR002', 'jobs', 'jobs: a child cannot be unique, or join a group');
  elsif jsonb_path_exists(jobs, '$[*].tenant ? (@ != null && @ != "" && @ != $tenant)',
      jsonb_build_object('tenant', tenant)) then
    perform {schema}.refuse('PR002', 'tenant', 'tenant: a child has the tenant of its parent');
  elsif tenant = '' then
    return jobs;
  end if;

  return (
    select coalesce(jsonb_agg(e.job || jsonb_build_object('tenant', tenant) order by e.place), '[]')
    from jsonb_array_elements(jobs) with ordinality e(job, place));
end
$$;

-- Continues the wait for children that an earlier run started, and returns what `continue_wait`
-- does. If the parent was retried since, it first returns neither, but the group whose failed
-- children the caller must retry before it calls again with `has_retried`.
create or replace function {schema}.continue_children(
  job_id bigint, token bigint, name text, has_retried boolean, shift interval,
  out result jsonb, out delay interval, out group_to_retry bigint)
  language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  at timestamptz := clock_timestamp() + shift;
  w {schema}.job_step;
  resumed bigint;
begin
  perform {schema}.hold_job(job_id, token);
  select * into strict w from {schema}.job_step s
    where s.job_id = continue_children.job_id and s.name = continue_children.name;
  resumed := ({schema}.children_of(w)).id;

  -- The step has no hash if its job has ended since, or if `reopen_children` has taken it.
  if w.subject_hash is null and resumed is not null then
    update {schema}.job_group g
      set cancelled_at = null, cancel_from = null, finished_at = null, counts = null,
        awaited_job_id = null, closed_at = clock_timestamp()
      where g.id = resumed;
    if not has_retried then
      -- A child that has not stopped yet would otherwise end as cancelled after the retries.
      update {schema}.job u set cancel_requested_at = null where u.id = any(array(
        select j.id from {schema}.job j
        where j.cancel_requested_at is not null and (
          select true from {schema}.group_member m where m.group_id = resumed and m.job_id = j.id)
        for no key update skip locked));
      group_to_retry := resumed;
      return;
    end if;
  end if;

  update {schema}.job_step s
    set subject_hash = {schema}.wait_hash(s), due_at = at + interval '365 days'
    where s.job_id = w.job_id and s.name = w.name returning s.* into w;
  select c.result, c.delay into result, delay from {schema}.continue_wait(w, token, at) c;
end
$$;

-- Fixes the results that a parent gets, and counts them. A deleted group counts as one failure.
create or replace function {schema}.collect_children(w {schema}.job_step) returns jsonb
  language plpgsql as $$
declare
  collected bigint := ({schema}.children_of(w)).id;
begin
  if collected is null then
    return '{"total": 1, "failed": 1}';
  end if;

  update {schema}.group_member m set error = null
    where m.group_id = collected and m.error is not null and {schema}.has_child_completed(m);
  return (
    select jsonb_build_object('total', count(*),
      'failed', count(*) filter (where m.error is not null or not {schema}.has_child_completed(m)))
    from {schema}.group_member m where m.group_id = collected and m.place is not null);
end
$$;

-- Returns up to 1,000 results of a finished step from an index on, and no more once they pass
-- 1 MiB. A run that has its children in another order gives the `places` that they had at first.
create or replace function {schema}.children_results(
  job_id bigint, name text, first_place integer, places integer[])
  returns setof text language plpgsql stable security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  w {schema}.job_step;
  collected bigint;
  child record;
  result text;
  bytes integer := 0;
begin
  select * into w from {schema}.job_step s
    where s.job_id = children_results.job_id and s.name = children_results.name
      and s.kind = 'children' and s.finished_at is not null;
  if not found then
    perform {schema}.refuse('PR002', 'name', 'name: no finished step of this name has children');
  end if;

  collected := ({schema}.children_of(w)).id;
  for child in
    select m.* from generate_series(
      (select first_place), least(first_place + 1000, (w.output -> 'total')::integer) - 1) n(place)
    cross join lateral (select coalesce(places[n.place - first_place + 1], n.place)) p(place)
    left join lateral (
      select m.*, {schema}.has_child_completed(m) as has_completed from {schema}.group_member m
      -- As a range, so that no plan reads the whole group by its primary key.
      where (m.group_id, m.place) >= (collected, p.place) and m.place is not null
      order by m.group_id, m.place limit 1) m on m.group_id = collected and m.place = p.place
  loop
    result := case when child.error is null and child.has_completed
      then jsonb_build_object('job_id', child.job_id, 'output', child.output)
        || case when child.output is null then '{"erased": true}' else '{}' end::jsonb
      else jsonb_build_object(
        'job_id', coalesce(child.job_id, 0), 'error', coalesce(child.error, '[erased]')) end;
    return next result;

    bytes := bytes + octet_length(result);
    exit when bytes > 1048576;
  end loop;
end
$$;

-- Returns whether some children of a step failed, and all of those can still succeed.
create or replace function {schema}.can_resume_children(step {schema}.job_step) returns boolean
  language plpgsql stable security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  resumed bigint := ({schema}.children_of(step)).id;
begin
  return step.kind is not distinct from 'children'
    and exists (
      select from {schema}.group_member m where m.group_id = resumed and m.error is not null)
    and not exists (
      select from {schema}.group_member m
      where m.group_id = resumed and m.place is not null and not {schema}.has_child_completed(m)
        and coalesce((select true from {schema}.job j where j.id = m.job_id), (
          select {reason_of(job => h)} <> 'erased' from {schema}.job_discarded h
          where h.id = m.job_id limit 1)) is not true);
end
$$;

-- Copies the output of a job that the current statement has completed, if it is a child.
create or replace function {schema}.keep_child_output(child bigint) returns void
  language plpgsql set enable_seqscan = off set jit = off as $$
declare
  kept jsonb;
  problem text;
begin
  -- The first search reads one day. The second is for a clock that a test has moved.
  select coalesce(h.output, 'null') into kept from {schema}.job_completed h
    where h.id = child and h.finished_at between now() and now() + interval '1 hour' limit 1;
  if not found then
    select coalesce(h.output, 'null') into kept from {schema}.job_completed h
      where h.id = child limit 1;
  end if;

  if kept = jsonb_build_object('output_not_stored', kept ->> 'output_not_stored') then
    problem := 'its output was not stored: ' || (kept ->> 'output_not_stored');
  end if;
  update {schema}.group_member m
    set output = case when problem is null then kept end, error = coalesce(problem, m.error)
    where m.job_id = child and m.job_id > 0 and m.place is not null and kept is not null;
end
$$;

-- Lets the children of a deleted step expire. If the parent goes on, it will start new ones, so
-- these are cancelled.
create or replace function {schema}.orphan_children() returns trigger
  language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
begin
  if current_setting('postrider.moving', true) = 'on' then
    return null;
  end if;

  perform {schema}.cancel_children(old) from {schema}.job j where j.id = old.job_id;
  update {schema}.job_group g set type = 'postrider.orphans'
    where g.tenant = old.tenant and g.name = old.subject;
  return null;
end
$$;
