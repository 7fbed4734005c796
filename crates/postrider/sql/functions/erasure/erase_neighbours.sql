-- The step of an erasure for the errors of other customers' jobs. The selection `w` says whose data
-- is erased. `erase_selection.sql` explains it, and how a step reads its rows in chunks.
--
-- A handler's call with several jobs can give each an error that quotes any of them. The report of
-- such an attempt lists all jobs of the call, its `neighbours`, as ranges of ids:
-- `[[1, 3], [7, 7]]`.

-- Returns whether the selection covers a job, or null if the job or its event has expired.
create or replace function {schema}.is_job_selected(w jsonb, job_id bigint) returns boolean
  language plpgsql stable as $$
declare
  job record;
begin
  select o.tenant, o.key, o.arguments, o.event_seq, o.event_occurred_at into job
  from {find_job(id => job_id)} o;
  if not found then
    return null;
  elsif job.event_seq is null then
    return {schema}.is_selected(w, job.tenant, null, job.key, job.arguments, null) is true;
  end if;

  return (
    select {schema}.is_selected(w, e.tenant, e.subject, e.key, e.data, e.headers) is true
      and not {schema}.is_too_new(w, e.seq, e.headers)
    from {schema}.event_at(job.event_seq, job.event_occurred_at) e);
end
$$;

-- The step `neighbours`: clears the errors that other jobs got in one call with a selected job, and
-- the copies of these errors. The jobs can still be retried.
--
-- A neighbour that retention has deleted is *expired*, and could have been anybody's. So the errors
-- that may quote it are cleared too, in the jobs of the selection's tenant.
--
-- A dry run counts those errors only if the selection has the member `has_found`, which `erase`
-- adds when other steps have found events or jobs. Otherwise the dry run that checks a finished
-- erasure would fail as soon as some job expires.
create or replace function {schema}.erase_neighbours(w jsonb, after bigint,
  out last bigint, out counts jsonb) language plpgsql as $$
declare
  cleared constant text := '[erased with its batch]';
  takes_expired constant boolean := not (w -> 'dry_run')::boolean or w ? 'has_found';
  -- The jobs whose errors are cleared, and for each the neighbours in its failed call.
  ids bigint[];
  calls jsonb[];
begin
  -- `is_selected` compares hashes of `w` with those that other steps have stored in rows. Those
  -- were made without `has_found`, so it must not stay in `w`.
  w := w - 'has_found';

  -- The chunk ends at the 2,000th attempt. If fewer are left, `last` is null, and the largest
  -- bigint stands for it below.
  select a.job_id into last from {schema}.job_attempt a where a.job_id > after
    order by a.job_id offset 1999 limit 1;

  -- Each neighbour is looked up, so the chunk ends earlier if its calls have 2,000 neighbours in
  -- all: at the first job of the call that reaches this number. The attempts of one call have the
  -- same `ranges`, so `c` has one row for each call. `least` ignores a null.
  select least(last, min(c.first_id)) into last
  from (
    select min(a.job_id) as first_id,
      sum((
        select sum((id_range ->> 1)::bigint - (id_range ->> 0)::bigint + 1)
        from jsonb_array_elements(a.ranges) id_range))
        over (order by min(a.job_id)) as neighbours_so_far
    from (
      select t.job_id, t.report -> 'neighbours' as ranges
      from {schema}.job_attempt t
      where t.job_id > after and t.job_id <= coalesce(last, 9223372036854775807)
        and t.report ? 'neighbours'
    ) a
    group by a.ranges
  ) c
  where c.neighbours_so_far >= 2000;

  -- The chunk's attempts that still have an error from a call with several jobs.
  with failed as materialized (
    select a.job_id, a.report -> 'neighbours' as ranges
    from {schema}.job_attempt a
    where a.job_id > after and a.job_id <= coalesce(last, 9223372036854775807)
      and a.report ? 'neighbours'
      and a.error not in ('[erased]', cleared)
  ),

  -- Each of those calls, with its selected and its expired jobs.
  judged as materialized (
    select c.ranges,
      array_agg(n.id) filter (where s.is_selected) as selected_ids,
      array_agg(n.id) filter (where s.is_selected is null) as expired_ids
    from (select distinct f.ranges from failed f) c
    cross join jsonb_array_elements(c.ranges) id_range
    cross join generate_series((id_range ->> 0)::bigint, (id_range ->> 1)::bigint) n(id)
    cross join {schema}.is_job_selected(w, n.id) s(is_selected)
    group by c.ranges
  )

  select array_agg(f.job_id), array_agg(f.ranges) into ids, calls
  from failed f
  join judged c on c.ranges = f.ranges
  -- A selected job is left to the step `finished`. Any other job's error is cleared if:
  --
  -- - its call had a selected job, or
  -- - its call had an expired job other than itself, and it belongs to the selection's tenant.
  --
  -- `selected_ids` and `expired_ids` are null if the call had no such jobs.
  where (f.job_id = any(c.selected_ids)) is not true
    and (c.selected_ids is not null
      or takes_expired
        and array_remove(c.expired_ids, f.job_id) <> '{}'
        and (not w ? 'tenant' or w ->> 'tenant' = coalesce(
          (select j.tenant from {schema}.job j where j.id = f.job_id),
          (select h.tenant from {schema}.job_history h where h.id = f.job_id limit 1))));

  counts := jsonb_build_object('other_rows', cardinality(ids));
  if (w -> 'dry_run')::boolean or ids is null then
    return;
  end if;

  -- The errors that may quote a selected job. They are cleared wherever they were copied to.
  with quoting as materialized (
    select a.job_id, a.error
    from {schema}.job_attempt a
    where a.job_id = any(ids)
      and (a.job_id, a.report -> 'neighbours') in (select * from unnest(ids, calls))
  ),

  of_unfinished as (
    update {schema}.job j set last_error = cleared
    where j.id = any(ids) and (j.id, j.last_error) in (table quoting)
  ),

  of_finished as (
    update {schema}.job_history h set last_error = cleared
    where h.id = any(ids) and (h.id, h.last_error) in (table quoting)
  ),

  of_children as (
    update {schema}.group_member m set error = cleared
    -- `m.job_id > 0` is the predicate of the index `group_member_of_job`.
    where m.job_id = any(ids) and m.job_id > 0 and (m.job_id, m.error) in (table quoting)
  ),

  of_keys as (
    update {schema}.lane l set held_reason = cleared, version = l.version + 1
    where l.held is not null and l.held_job_id = any(ids)
  ),

  of_periodic as (
    update {schema}.periodic p set last_error = null where p.last_job_id = any(ids)
  )

  update {schema}.job_attempt a set error = cleared
  where a.job_id = any(ids) and (a.job_id, a.error) in (table quoting);
end
$$;
