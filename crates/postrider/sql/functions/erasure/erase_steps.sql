-- The steps of an erasure for what workflows store: groups, waits, and the results of children.
-- Each call handles a chunk of rows above the id `after`, for the selection `w`, which says whose
-- data is erased. `erase_selection.sql` explains these parameters, the results and the marks.
--
-- The group of a parent's children has the type `postrider.children`, and `postrider.orphans` once
-- the parent's step is gone. The condition `m.job_id > 0` lets a query use the partial index
-- `group_member_of_job`.

-- The step `groups`: finishes the selected groups, so that cancelling their jobs does not record a
-- group's event. A group is selected if its name is the subject, or with its whole tenant.
--
-- An erasure that only clears leaves out the finished groups, and the groups of children, which
-- have no such event. One that deletes takes all, because it also removes their names.
create or replace function {schema}.erase_groups(w jsonb, after bigint,
  out last bigint, out counts jsonb) language plpgsql as $$
declare
  deletes boolean := w -> 'delete';
  ids bigint[];
begin
  select case count(*) when 2000 then max(g.id) end,
      array_agg(g.id) filter (
        where {schema}.is_selected(w, g.tenant, g.name, null, null, null)
          and (deletes or g.finished_at is null and starts_with(g.type, 'postrider.') is not true))
    into last, ids
    from (select * from {schema}.job_group g where g.id > after order by g.id limit 2000) g;

  counts := jsonb_build_object('other_rows', cardinality(ids));
  if (w -> 'dry_run')::boolean then
    return;
  end if;

  -- Wakes the parents' waits. A parent that the erasure spares must not wait for a group that it
  -- can no longer find.
  insert into {schema}.wait_call (subject_hash)
    select {schema}.subject_hash(g.tenant, g.type, g.name) from {schema}.job_group g
    where g.id = any(ids) and g.type = 'postrider.children';

  update {schema}.job_group g
    set finished_at = coalesce(g.finished_at, now()),
      name = case when deletes then 'erased-' || gen_random_uuid() else g.name end,
      tenant = case when deletes then '' else g.tenant end,
      owner_hashes = case when not deletes then g.owner_hashes end,
      type = case g.type when 'postrider.children' then 'postrider.orphans' else g.type end
    where g.id = any(ids);
end
$$;

-- The step `ends`: selects the discard and cancel events of the selected enqueued jobs, which copy
-- their arguments under another subject. Each gets a mark, by which the later steps find it and its
-- deliveries.
create or replace function {schema}.erase_end_events(w jsonb, after bigint,
  out last bigint, out counts jsonb) language plpgsql as $$
declare
  first_job bigint;
  jobs bigint[];
  event_ids uuid[];
  seqs bigint[];
  days date[];
  target text;
begin
  -- The selection of a whole tenant covers these events anyway.
  if not w ?| '{subject,payload}' then
    return;
  end if;

  -- Skips ahead to the first job with such an event, and ends the call if this chunk has none. The
  -- ids of a job's discard and cancel events are in its row of `job_step` with the empty name.
  select case count(*) when 2000 then max(s.job_id) end, min(s.job_id) filter (where s.has_event)
    into last, first_job
    from (
      select s.job_id, coalesce(s.discard_event_id, s.cancel_event_id) is not null as has_event
      from {schema}.job_step s
      where s.job_id > after and s.name = ''
      order by s.job_id limit 2000) s;
  if first_job is null then
    return;
  end if;

  select * into last, jobs from {schema}.selected_jobs(w, 'job_history', first_job - 1);
  event_ids := array(
    select i.id
    from {schema}.job_step s, unnest(array[s.discard_event_id, s.cancel_event_id]) i(id)
    where s.job_id = any(jobs) and s.name = '' and i.id is not null
      and (select h.event_seq is null from {schema}.job_history h where h.id = s.job_id limit 1));

  -- The events that are neither cleared nor selected yet.
  select array_agg(e.seq), array_agg(distinct e.occurred_at::date) into seqs, days
    from {schema}.event e
    where e.id = any(event_ids) and e.headers -> 'postrider-erased' is null
      and {schema}.is_selected(w, e.tenant, e.subject, e.key, e.data, e.headers) is not true;

  if (w -> 'dry_run')::boolean then
    counts := jsonb_build_object('events', cardinality(seqs));
  elsif seqs is not null then
    perform {schema}.stop_copies(days);
    -- Marks the events in `event`, and in the copies that maintenance is making of its partitions.
    -- $1 is the new header, and $2 has the `seqs`.
    for target in select 'event' union all select * from {schema}.event_copies() loop
      execute format('update %s.%I e set headers = e.headers || $1 where e.seq = any($2)',
          {schema_literal}, target)
        using jsonb_build_object('postrider-erased-with', {schema}.link_mark(w)), seqs;
    end loop;

    -- The deliveries of these events may have children with such events of their own. Returning
    -- `after` as `last` has the chunk read again.
    last := after;
  end if;
end
$$;

-- Returns the copy of the event that ended a wait, or null for any other step.
create or replace function {schema}.copied_event(s {schema}.job_step) returns jsonb
  language sql immutable as $$
  select case when {has_heard_event(step => s)} then s.output end
$$;

-- The step `waits`: clears the copies of selected events in the waits of any job, with the filters
-- that matched them. Also deletes the steps of expired jobs, and the steps that `erase_finished`
-- has marked and kept as links to children.
create or replace function {schema}.erase_waits(w jsonb, after bigint,
  out last bigint, out counts jsonb) language plpgsql as $$
declare
  deletes boolean := w -> 'delete';
  cleared jsonb := '{"data": null, "headers": {"postrider-erased": "true"}}'
    || case when deletes then '{"subject": "erased", "key": "erased"}' else '{}' end::jsonb;
  ids bigint[];
  names text[];
begin
  -- The chunk ends at the 2,000th step. If fewer are left, `last` is null, and the largest bigint
  -- stands for it below.
  select s.job_id into last from {schema}.job_step s where s.job_id > after
    order by s.job_id offset 1999 limit 1;

  select array_agg(s.job_id), array_agg(s.name) into ids, names
    from {schema}.job_step s, {schema}.copied_event(s) e(event)
    where s.job_id > after and s.job_id <= coalesce(last, 9223372036854775807)
      -- The step has a subject, so it is a wait, and no erasure has removed that subject yet.
      and (s.subject_hash is not null or s.subject <> 'erased')
      and s.kind is distinct from 'children'
      -- A cleared copy is skipped, unless the erasure deletes, which removes its subject too.
      and (deletes or not e.event -> 'headers' ? 'postrider-erased')
      -- The step's tenant and the event's are both tried, because a tenant's job may have waited
      -- for an event without a tenant.
      and exists (
        select from (values (s.tenant), (e.event ->> 'tenant')) t(tenant)
        where {schema}.is_selected(w, t.tenant, s.subject, e.event ->> 'key', e.event -> 'data',
          -- The headers for `is_selected`, which looks there for the mark on a discard or cancel
          -- event. They come from the stored event, because `erase_end_events` does not mark the
          -- wait's copy.
          case when e.event -> 'headers' ?| '{postrider-discarded-job,postrider-cancelled-job}'
            then (
              select o.headers - 'postrider-erased'
              from {schema}.event_at(s.event_seq, s.event_occurred_at) o) end));

  counts := jsonb_build_object('other_rows', cardinality(ids));
  if (w -> 'dry_run')::boolean then
    return;
  end if;

  update {schema}.job_step s
    set output = coalesce(
        {schema}.copied_event(s) - '{body,content_type}'::text[] || cleared, s.output),
      subject = case when deletes then 'erased' else s.subject end,
      subject_hash = case when not deletes then s.subject_hash end,
      selection = s.selection - 'filter',
      -- A later wait must not continue a search whose filter is no longer known.
      listed_up_to = null
    where s.job_id = any(ids) and (s.job_id, s.name) in (select * from unnest(ids, names));

  -- A step with a mark is deleted if that is this erasure's, and kept if it is another's. For a
  -- step without a mark the comparison is null, and the step is deleted if its job has expired.
  delete from {schema}.job_step s
    where s.job_id > after and s.job_id <= coalesce(last, 9223372036854775807)
      and coalesce(s.selection ->> 'erasure' = {schema}.link_mark(w),
        (select true from {schema}.job j where j.id = s.job_id) is null
          and (select true from {schema}.job_history h where h.id = s.job_id limit 1) is null);
end
$$;

-- Clears the results that are kept for the parents of these jobs. An output that is the JSON null
-- reveals nothing, so it stays. An error becomes `[erased]` and not null, because the parent may
-- have seen the failure before a retry succeeded.
create or replace function {schema}.clear_child_results(ids bigint[]) returns void
  language sql as $$
  update {schema}.group_member m
  set error = case when m.error is not null then '[erased]' end,
    output = case when m.output = 'null' then m.output end
  where m.job_id = any(ids) and m.job_id > 0 and (m.error <> '[erased]' or m.output <> 'null')
$$;

-- The step `children`: clears the results that `group_member` keeps for a parent, and that may
-- outlive the child's job. It clears all those of a selected tenant, and the outputs that contain
-- the selected payload.
--
-- It also clears the results whose parent's step is gone, which could be anybody's. They are not
-- counted, because the dry run that checks a finished erasure would fail as soon as another
-- appears.
create or replace function {schema}.erase_children(w jsonb, after bigint,
  out last bigint, out counts jsonb) language plpgsql as $$
declare
  selected bigint[];
  orphans bigint[];
begin
  select m.job_id into last from {schema}.group_member m where m.job_id > after and m.job_id > 0
    order by m.job_id offset 1999 limit 1;

  select
      array_agg(m.job_id)
        filter (where {schema}.is_selected(w, g.tenant, null, null, m.output, null)),
      array_agg(m.job_id) filter (where g.type = 'postrider.orphans')
    into selected, orphans
    from {schema}.group_member m
    cross join lateral (select * from {schema}.job_group g where g.id = m.group_id limit 1) g
    where m.job_id > after and m.job_id > 0 and m.job_id <= coalesce(last, 9223372036854775807)
      and (m.error <> '[erased]' or m.output <> 'null');

  counts := jsonb_build_object('other_rows', cardinality(selected));
  if not (w -> 'dry_run')::boolean then
    perform {schema}.clear_child_results(selected || orphans);
  end if;

  -- A group's `owner_hashes` has the hash of the subject, by which `selected_jobs` has found its
  -- children. They are deleted by now, so that hash is removed too.
  if (w -> 'delete')::boolean and not (w -> 'dry_run')::boolean and w ? 'subject' then
    update {schema}.job_group g
      set owner_hashes = array_remove(g.owner_hashes, hashtextextended(w ->> 'subject', 0))
      where g.id = any(array(
          select distinct m.group_id from {schema}.group_member m
          where m.job_id > after and m.job_id > 0
            and m.job_id <= coalesce(last, 9223372036854775807)))
        and hashtextextended(w ->> 'subject', 0) = any(g.owner_hashes)
        and coalesce(g.tenant = w ->> 'tenant', true);
  end if;
end
$$;
