-- Lets a running job learn of its cancellation before it begins a step. The statements with which
-- an engine loads and saves steps call this function. `token` is the job's lease token, and
-- `children.sql` explains parents and children.

-- Returns whether a running job is cancelled, by itself or through its group or an ancestor.
--
-- The cancellation of an ancestor may not have reached the job yet: the ancestor is still running,
-- has very many children, or found this job locked. This function then requests the job's
-- cancellation itself, unless the handler's transaction has locked the job.
create or replace function {schema}.notice_cancellation(job_id bigint, token bigint) returns boolean
  language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
  set plan_cache_mode = force_generic_plan as $$
declare
  is_cancelled boolean;
  may_be_child boolean;
  child_id bigint := job_id;
  link record;
begin
  select j.cancel_requested_at is not null, j.is_awaited
    into is_cancelled, may_be_child
    from {schema}.job j
    where j.id = job_id and j.lease_token = token;
  -- There are no ancestors to ask if the job is cancelled itself, or is no child, since every child
  -- is marked `is_awaited`. Both variables are null if the lease is lost, and the answer is then
  -- false.
  if is_cancelled or may_be_child is not true then
    return is_cancelled is true;
  end if;

  -- Walks up the ancestors. The loop exits when it finds a cancellation, and returns when none can
  -- come from further up. `link` describes the group of `child_id`, and the step that started it.
  loop
    select * into link from ({step_of_child(child => child_id)}) l;
    if not found then
      return false;
    end if;

    -- The child's group is being cancelled, and that has not reached the child yet. `cancel_from`
    -- is the lowest id that may still have to be cancelled, or null (see `group_cancel.sql`).
    exit when link.cancel_from <= child_id;

    -- A parent's cancellation does not reach children that are detached, or whose step is gone or
    -- has finished.
    if link.is_detached or link.parent_id is null or link.finished_at is not null then
      return false;
    end if;

    child_id := link.parent_id;
    exit when (select j.cancel_requested_at is not null from {schema}.job j where j.id = child_id);
  end loop;

  update {schema}.job j
    set cancel_requested_at = now()
    where j.id = (
      select free.id
      from {schema}.job free
      where free.id = job_id and free.lease_token = token
      for no key update skip locked);

  return true;
end
$$;
