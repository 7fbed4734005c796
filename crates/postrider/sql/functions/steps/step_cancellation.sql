-- Lets a running job learn of its cancellation before it begins a step.

-- Returns whether a running job is cancelled. The cancellation of a parent may not have reached it
-- yet: that parent is still running, has very many children, or found this one locked. The job is
-- then asked to stop here, unless its handler's transaction has locked it.
create or replace function {schema}.notice_cancellation(job_id bigint, token bigint) returns boolean
  language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
  set plan_cache_mode = force_generic_plan as $$
declare
  is_cancelled boolean;
  may_be_child boolean;
  child bigint := job_id;
  link record;
begin
  select j.cancel_requested_at is not null, j.is_awaited into is_cancelled, may_be_child
    from {schema}.job j where j.id = job_id and j.lease_token = token;
  if is_cancelled or may_be_child is not true then
    return is_cancelled is true;
  end if;

  loop
    select * into link from ({step_of_child(child => child)}) l;
    if not found then
      return false;
    end if;

    exit when link.cancel_from <= child;
    if link.is_detached or link.parent_id is null or link.finished_at is not null then
      return false;
    end if;

    child := link.parent_id;
    exit when (select j.cancel_requested_at is not null from {schema}.job j where j.id = child);
  end loop;

  update {schema}.job j set cancel_requested_at = now() where j.id = (
    select l.id from {schema}.job l where l.id = job_id and l.lease_token = token
    for no key update skip locked);
  return true;
end
$$;
