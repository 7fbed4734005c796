-- Engines note two oversights of a handler here, so that people can see them although the job
-- completes:
--
-- - An *unseen* failure: a step has failed, and the handler never looked at the failure.
-- - A *dropped* output: the handler returned a value after it had called `complete`.
--
-- A job has one row in `job_step` whose name is empty, for what concerns the whole job. The notes
-- are in that row, so they move, expire and are erased with the job's steps. They contain only
-- names of steps, and neither errors nor values.

-- Notes the unseen failure of a step, for up to 20 steps of a job. Does nothing unless the job is
-- leased under `token`, or has completed.
create or replace function {schema}.note_unseen_step(job_id bigint, token bigint, step text)
  returns void language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  steps_max constant integer := 20;
  job_tenant text := coalesce(
    (select j.tenant from {schema}.job j where j.id = job_id and j.lease_token = token),
    (select h.tenant from {schema}.job_completed h where h.id = job_id limit 1));
begin
  if job_tenant is null then
    return;
  end if;

  insert into {schema}.job_step as s
      (job_id, name, tenant, started_at, finished_at, check_at, unseen_steps)
    values (note_unseen_step.job_id, '', job_tenant, now(), now(),
      {schema}.next_step_check(now()), array[step])
    on conflict on constraint a_step_is_stored_once do update
      set unseen_steps = s.unseen_steps || step
      where s.unseen_steps is null
        or (cardinality(s.unseen_steps) < steps_max and step <> all(s.unseen_steps));
end
$$;

-- `returned` is the JSON text of the value that a handler has returned after `complete`. If it
-- differs from the job's stored output, it is dropped: this function notes that, and returns true.
-- It returns false if the two are equal, if the job has not completed, or if its output was erased.
create or replace function {schema}.note_dropped_output(job_id bigint, returned text)
  returns boolean language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  ended record;
begin
  select h.tenant, h.event_seq, h.output
    into ended
    from {schema}.job_completed h
    where h.id = job_id and h.is_output_erased is null
    limit 1;

  if not found then
    return false;
  elsif ended.output is not null then
    if ended.output = {schema}.lossy_jsonb(returned) then
      return false;
    end if;
  end if;

  -- Only an enqueued job gets the note, because nobody awaits the output of a delivery.
  if ended.event_seq is null then
    insert into {schema}.job_step
        (job_id, name, tenant, started_at, finished_at, check_at, has_dropped_output)
      values (note_dropped_output.job_id, '', ended.tenant, now(), now(),
        {schema}.next_step_check(now()), true)
      on conflict on constraint a_step_is_stored_once do update set has_dropped_output = true;
  end if;

  return true;
end
$$;
