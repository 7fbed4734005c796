-- Children: the jobs that a step starts and waits for. The step's job is their *parent*.
--
-- The parent's engine calls `start_children`, and snoozes the parent until the children have ended.
-- A later run reads their results with `children_results`. `steps.sql` explains the parameters
-- `token`, `shift` and `w`, and `groups.sql` explains groups.
--
-- The children of one step form a closed group of the type `postrider.children`. When that group
-- finishes, it wakes the parent's wait instead of recording an event. The step's `subject` is the
-- name of the group. No id links the two, so a tenant's move has none to translate.
--
-- Every unfinished child is marked `is_awaited`. A trigger therefore sees its end, whoever ends it,
-- and copies its output to its row of `group_member`. That copy lasts as long as the parent's step.
-- An erasure removes it, and the parent then gets null for that child.
--
-- An `error` in `group_member` stays when the child is retried, until the parent collects the
-- results again. That way, every run of the parent gets the same results.

-- Returns whether the child whose row of `group_member` is `m` has completed. Usually its copied
-- output shows that. An erasure may have removed the output, so the child has also completed if it
-- has left `job`, was neither discarded nor cancelled (`ended_as`), and has no error other than the
-- erasure's placeholder.
create or replace function {schema}.has_child_completed(m {schema}.group_member) returns boolean
  language sql stable as $$
  select m.output is not null
    or (m.job_id is not null
      and m.ended_as is null
      and coalesce(m.error, '[erased]') = '[erased]'
      and (select true from {schema}.job j where j.id = m.job_id) is null)
$$;

-- Returns the hashes of the subjects and keys of an unfinished job and its ancestors, or null if
-- they have none. The group of the job's children stores them, so that an erasure can find it.
create or replace function {schema}.owner_hashes(job_id bigint) returns bigint[]
  language plpgsql stable as $$
declare
  parent record;
  names text[];
  inherited bigint[];
begin
  select j.key, j.event_seq, j.event_occurred_at
    into parent
    from {schema}.job j
    where j.id = job_id;

  if parent.event_seq is null then
    -- An enqueued job has only a key, but may be a child itself.
    names := array[parent.key];
    select link.owner_hashes
      into inherited
      from ({step_of_child(child => owner_hashes.job_id)}) link;
  else
    select array[e.subject::text, e.key::text]
      into names
      from {schema}.event_at(parent.event_seq, parent.event_occurred_at) e;
  end if;

  -- At most 100 hashes are kept, those of the oldest ancestors first.
  return nullif(
    (inherited || array(
      select distinct hashtextextended(n, 0)
      from unnest(names) n
      where n is not null and hashtextextended(n, 0) <> all(coalesce(inherited, '{}'))))[1:100],
    '{}');
end
$$;

-- Returns the group of the children of the step `w`, or null if that group was erased.
create or replace function {schema}.children_of(w {schema}.job_step) returns {schema}.job_group
  language plpgsql stable security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
begin
  return (select g from {schema}.job_group g where g.tenant = w.tenant and g.name = w.subject);
end
$$;

-- Returns whether the group of the children of the step `w` has finished, or was erased.
create or replace function {schema}.have_children_ended(w {schema}.job_step) returns boolean
  language plpgsql stable as $$
declare
  children {schema}.job_group := {schema}.children_of(w);
begin
  return children.id is null or children.finished_at is not null;
end
$$;

-- Enqueues `jobs` as children of the step `name`. Many children come in several calls, and
-- `first_place` is the index of this call's first child. The call with index 0 stores the step, and
-- its transaction must make all the other calls too. `digests` has a hash of each child, by which
-- later runs recognize them.
--
-- Returns false, and changes nothing, if an earlier run has started the children.
create or replace function {schema}.start_children(
  job_id bigint, token bigint, name text, jobs jsonb, first_place integer, is_detached boolean,
  shift interval, digests bytea)
  returns boolean language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  job_tenant text := {schema}.lock_leased_job(job_id, token);
  step {schema}.job_step;
  children_group_id bigint;
  child_ids bigint[];
  ordered_lanes bigint[];
begin
  select *
    into step
    from {schema}.job_step s
    where s.job_id = start_children.job_id and s.name = start_children.name and s.kind = 'children';

  -- If the step exists, either an earlier run has stored it, or the first call of this transaction.
  if found and first_place = 0 then
    return false;
  elsif found then
    children_group_id := ({schema}.children_of(step)).id;
  else
    -- Stores the step as a wait. Children have no timeout, but every open wait needs a due time.
    step.job_id := job_id;
    step.lease_token := token;
    step.name := name;
    step.tenant := job_tenant;
    step.due_at := now() + shift + interval '365 days';
    step.kind := 'children';
    step.digests := digests;
    step.type := 'postrider.children';
    step.subject := 'children:' || gen_random_uuid();
    perform {schema}.store_wait(step, now() + shift);

    insert into {schema}.job_group as g (tenant, name, closed_at, type, is_detached, owner_hashes)
      values (step.tenant, step.subject, clock_timestamp(), step.type, start_children.is_detached,
        {schema}.owner_hashes(job_id))
      returning g.id into children_group_id;
  end if;

  child_ids := array(
    select e.job_id
    from {schema}.enqueue_many({schema}.as_children(jobs, job_tenant)) e
    order by e.batch_place);

  -- Marks the children as awaited, and collects the lanes of those that run in order. Only they
  -- have a `job.place`.
  with marked as (
    update {schema}.job j
    set is_awaited = true
    where j.id = any((select child_ids)::bigint[])
    returning j.lane_id, j.place
  )
  select array_agg(m.lane_id) into ordered_lanes from marked m where m.place is not null;

  if ordered_lanes is not null then
    perform {schema}.check_child_lanes(job_id, ordered_lanes);
  end if;

  -- Here `place` is the child's index among its siblings. Only children have one in `group_member`.
  insert into {schema}.group_member (group_id, job_id, was_found, place)
    select children_group_id, child.id, false, first_place + child.number - 1
    from unnest((select child_ids)) with ordinality child(id, number);

  return true;
end
$$;

-- Raises an error if the job `parent` or one of its ancestors is in one of the ordered `lanes` of
-- the new children. That job and the child behind it would wait for each other for ever.
create or replace function {schema}.check_child_lanes(parent bigint, lanes bigint[]) returns void
  language plpgsql as $$
begin
  while parent is not null loop
    if (select j.lane_id = any(lanes) from {schema}.job j where j.id = parent) then
      perform {schema}.refuse('PR002', 'key',
        format('key: a child would be in order behind job %s, which waits for it', parent),
        'Give the child another key or kind.');
    end if;

    parent := (select link.parent_id from ({step_of_child(child => parent)}) link);
  end loop;
end
$$;

-- Returns `jobs`, an array for `enqueue_many`, with the parent's `tenant` in each job. Rejects the
-- options that a child cannot have.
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

-- Continues the wait for children that an earlier run started. Returns a `result` or a `delay`, as
-- `continue_wait` does.
--
-- If the parent was retried since, the engine must call this function twice. The first call returns
-- only `group_to_retry`. The engine retries the failed children of that group, and then calls again
-- with `has_retried`.
create or replace function {schema}.continue_children(
  job_id bigint, token bigint, name text, has_retried boolean, shift interval,
  out result jsonb, out delay interval, out group_to_retry bigint)
  language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  at timestamptz := clock_timestamp() + shift;
  step {schema}.job_step;
  children_group_id bigint;
begin
  perform {schema}.lock_leased_job(job_id, token);

  select *
    into strict step
    from {schema}.job_step s
    where s.job_id = continue_children.job_id and s.name = continue_children.name;
  children_group_id := ({schema}.children_of(step)).id;

  -- The step's `subject_hash`, by which a wake-up finds it, is cleared when its job ends, or when
  -- `reopen_children` reopens the step. Either way this run is a retry, so the group becomes
  -- unfinished again.
  if step.subject_hash is null and children_group_id is not null then
    update {schema}.job_group g
      set cancelled_at = null,
        cancel_from = null,
        finished_at = null,
        counts = null,
        awaited_job_id = null,
        closed_at = clock_timestamp()
      where g.id = children_group_id;

    if not has_retried then
      -- Withdraws the cancellation of children that have not stopped yet. They would otherwise end
      -- as cancelled after the others were retried.
      update {schema}.job child
        set cancel_requested_at = null
        where child.id = any(array(
          select j.id
          from {schema}.job j
          where j.cancel_requested_at is not null
            and (
              select true
              from {schema}.group_member m
              where m.group_id = children_group_id and m.job_id = j.id)
          for no key update skip locked));

      group_to_retry := children_group_id;
      return;
    end if;
  end if;

  -- Lets the group's wake-up find the step, and renews its nominal due time.
  update {schema}.job_step s
    set subject_hash = {schema}.wait_hash(s), due_at = at + interval '365 days'
    where s.job_id = step.job_id and s.name = step.name
    returning s.* into step;

  select c.result, c.delay into result, delay from {schema}.continue_wait(step, token, at) c;
end
$$;

-- Decides which result the parent gets for each child of the step `w`. Returns the step's output,
-- which counts the `total` and the `failed` children. A deleted group counts as one failed child.
create or replace function {schema}.collect_children(w {schema}.job_step) returns jsonb
  language plpgsql as $$
declare
  children_group_id bigint := ({schema}.children_of(w)).id;
begin
  if children_group_id is null then
    return '{"total": 1, "failed": 1}';
  end if;

  -- A child that has completed in a retry no longer counts as failed.
  update {schema}.group_member m
    set error = null
    where m.group_id = children_group_id
      and m.error is not null
      and {schema}.has_child_completed(m);

  return (
    select jsonb_build_object(
      'total', count(*),
      'failed', count(*) filter (where m.error is not null or not {schema}.has_child_completed(m)))
    from {schema}.group_member m
    where m.group_id = children_group_id and m.place is not null);
end
$$;

-- Returns a page of the results of a finished step's children, from the index `first_place` on.
-- Each is the text of a JSON object with the `job_id`, and either an `output` or an `error`. A page
-- ends after 1,000 results, or once it exceeds 1 MiB.
--
-- `places` is null unless this run lists its children in another order. It then has, for each child
-- of the page, the index under which that child was started. If the first two children were
-- swapped, the first page's `places` begin with 1 and 0.
create or replace function {schema}.children_results(
  job_id bigint, name text, first_place integer, places integer[])
  returns setof text language plpgsql stable security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  step {schema}.job_step;
  children_group_id bigint;
  child record;
  result text;
  bytes integer := 0;
begin
  select *
    into step
    from {schema}.job_step s
    where s.job_id = children_results.job_id
      and s.name = children_results.name
      and s.kind = 'children'
      and s.finished_at is not null;
  if not found then
    perform {schema}.refuse('PR002', 'name', 'name: no finished step of this name has children');
  end if;

  children_group_id := ({schema}.children_of(step)).id;

  -- `asked.place` is a child's index in this run, and `stored.place` the index under which it was
  -- started. A child whose row was erased yields a row of nulls, which becomes the error '[erased]'
  -- with the job id 0.
  for child in
    select m.*
    from generate_series(
      (select first_place),
      least(first_place + 1000, (step.output -> 'total')::integer) - 1) asked(place)
    cross join lateral (
      select coalesce(places[asked.place - first_place + 1], asked.place)) stored(place)
    left join lateral (
      select m.*, {schema}.has_child_completed(m) as has_completed
      from {schema}.group_member m
      -- Compares with a range, so that no plan reads the whole group by its primary key.
      where (m.group_id, m.place) >= (children_group_id, stored.place) and m.place is not null
      order by m.group_id, m.place
      limit 1) m on m.group_id = children_group_id and m.place = stored.place
  loop
    result := case
      when child.error is null and child.has_completed then
        jsonb_build_object('job_id', child.job_id, 'output', child.output)
          || case when child.output is null then '{"erased": true}' else '{}' end::jsonb
      else
        jsonb_build_object(
          'job_id', coalesce(child.job_id, 0),
          'error', coalesce(child.error, '[erased]'))
    end;
    return next result;

    bytes := bytes + octet_length(result);
    -- 1 MiB
    exit when bytes > 1048576;
  end loop;
end
$$;

-- Returns whether some children of a step have failed, and all of those can still succeed. A retry
-- from that step then keeps the completed children.
create or replace function {schema}.can_resume_children(step {schema}.job_step) returns boolean
  language plpgsql stable security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  children_group_id bigint := ({schema}.children_of(step)).id;
begin
  return step.kind is not distinct from 'children'
    and exists (
      select
      from {schema}.group_member m
      where m.group_id = children_group_id and m.error is not null)
    and not exists (
      select
      from {schema}.group_member m
      where m.group_id = children_group_id
        and m.place is not null
        and not {schema}.has_child_completed(m)
        -- Finds a child that cannot succeed any more. The `coalesce` is true for a child that is
        -- unfinished, or is in the history and can be retried. It is false for one that an erasure
        -- has touched, and null for one that is no longer stored.
        and coalesce(
          (select true from {schema}.job j where j.id = m.job_id),
          (select {reason_of(job => h)} <> 'erased'
           from {schema}.job_discarded h
           where h.id = m.job_id
           limit 1)) is not true);
end
$$;

-- Copies the output of a job that the current statement has completed to `group_member`. Does
-- nothing unless the job is a child.
create or replace function {schema}.keep_child_output(child bigint) returns void
  language plpgsql set enable_seqscan = off set jit = off as $$
declare
  child_output jsonb;
  problem text;
begin
  -- The first search is limited to the next hour, so that it need not read every daily partition of
  -- the history. The second is for a clock that a test has moved. A job without an output yields
  -- JSON null, so `child_output` stays SQL null only if the job has not completed.
  select coalesce(h.output, 'null')
    into child_output
    from {schema}.job_completed h
    where h.id = child and h.finished_at between now() and now() + interval '1 hour'
    limit 1;
  if not found then
    select coalesce(h.output, 'null')
      into child_output
      from {schema}.job_completed h
      where h.id = child
      limit 1;
  end if;

  -- An output that could not be stored was replaced by an object with only this key. The parent
  -- gets an error for it.
  if child_output = jsonb_build_object('output_not_stored', child_output ->> 'output_not_stored')
  then
    problem := 'its output was not stored: ' || (child_output ->> 'output_not_stored');
  end if;

  -- `job_id > 0` is the predicate of the index group_member_of_job.
  update {schema}.group_member m
    set output = case when problem is null then child_output end,
      error = coalesce(problem, m.error)
    where m.job_id = child and m.job_id > 0 and m.place is not null and child_output is not null;
end
$$;

-- The trigger for a deleted step with children. It changes the type of their group, so that
-- retention may delete it. If the parent is unfinished, it will start new children, so the old ones
-- are cancelled.
create or replace function {schema}.orphan_children() returns trigger
  language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
begin
  -- A tenant's move deletes only steps that live on in the other database.
  if current_setting('postrider.moving', true) = 'on' then
    return null;
  end if;

  perform {schema}.cancel_children(old) from {schema}.job j where j.id = old.job_id;

  update {schema}.job_group g
    set type = 'postrider.orphans'
    where g.tenant = old.tenant and g.name = old.subject;

  return null;
end
$$;
