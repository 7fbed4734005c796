-- What the core calls of steps, children and groups. `job_ends.sql` has the effects of a job's end.

-- Locks and returns a group of jobs, and creates it first if necessary. While this transaction adds
-- jobs, the lock keeps the group from finishing. It may have finished before, which the caller
-- checks.
create or replace function {schema}.lock_group(tenant text, name text) returns {schema}.job_group
  language plpgsql set enable_seqscan = off set jit = off as $$
declare
  locked {schema}.job_group;
begin
  perform {schema}.check_text('group', name, 1024, null),
    {schema}.check_text('tenant', tenant, 255, null);

  loop
    select * into locked from {schema}.job_group g
    where g.tenant = lock_group.tenant and g.name = lock_group.name for key share;
    if found then
      return locked;
    end if;

    insert into {schema}.job_group (tenant, name) values (lock_group.tenant, lock_group.name)
      on conflict do nothing;
  end loop;
end
$$;

-- Adds the jobs of a call of `enqueue_many` to their groups. `ids` has the id of each of `jobs`,
-- and `found_ids` the unique jobs among them that existed before.
create or replace function {schema}.join_groups(jobs jsonb, ids bigint[], found_ids bigint[])
  returns void language plpgsql as $$
declare
  joining record;
  locked {schema}.job_group;
begin
  for joining in
    select coalesce(e.job ->> 'tenant', '') as tenant, e.job ->> 'group' as name,
      array_agg(ids[e.place]) as ids
    from jsonb_array_elements(jobs) with ordinality e(job, place)
    where e.job ->> 'group' is not null
    group by 1, 2
    order by 1, 2
  loop
    locked := {schema}.lock_group(joining.tenant, joining.name);
    if locked.finished_at is not null then
      perform {schema}.refuse('PR002', 'group',
        format('group: %s has finished', to_json(locked.name)), 'Use a new name for a new group.');
    elsif locked.cancelled_at is not null then
      perform {schema}.refuse('PR002', 'group',
        format('group: %s was cancelled', to_json(locked.name)), 'Use a new name for a new group.');
    end if;

    insert into {schema}.group_member (group_id, job_id, was_found)
      select locked.id, i.id, i.id = any(found_ids) from unnest(joining.ids) i(id)
      on conflict do nothing;
  end loop;
end
$$;

-- Cancels the child jobs that a workflow has started in the step `w`. Detached children go on.
create or replace function {schema}.cancel_children(w {schema}.job_step) returns void
  language plpgsql as $$
declare
  children {schema}.job_group := {schema}.children_of(w);
begin
  if not children.is_detached and children.finished_at is null then
    perform {schema}.begin_cancelling(children.id);
  end if;
end
$$;

-- Gives a retried job's failed steps and children another chance. A failure stays if it
-- `is_handled`: the handler has gone on after it, and may have compensated for it.
create or replace function {schema}.forget_failures(job_id bigint) returns void
  language plpgsql as $$
begin
  delete from {schema}.job_step s
    where s.job_id = forget_failures.job_id and s.kind = 'failure' and s.is_handled is null;
  {reopen_children(
    which => s.job_id = forget_failures.job_id and s.failures > 0 and s.is_handled is null)};
end
$$;

-- Returns the `check_at` of a step that is stored at the time `at`: when retention first checks
-- whether the step can be deleted.
create or replace function {schema}.next_step_check(at timestamptz) returns timestamptz
  language plpgsql stable as $$
begin
  return (select {step_check_at(at => at, setting => t)} from {schema}.setting t);
end
$$;
