-- What the end or the retry of a job means for its steps, children and groups.
--
-- `m.job_id > 0` only repeats the predicate of the index `group_member_of_job`, so that it is used.

-- Applies a job's discard or cancellation to its groups, steps and children, and records its end
-- event. This is a trigger on `job_discarded`, the branch of the history that has the discarded and
-- the cancelled jobs. An insert there is such an end. A delete is a retry if the job is in `job`
-- again, and is otherwise ignored.
create or replace function {schema}.follow_discard() returns trigger
  language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  step {schema}.job_step;
begin
  -- A tenant's move only copies and deletes jobs whose end has had its effects.
  if current_setting('postrider.moving', true) = 'on' then
    return null;
  elsif tg_op = 'DELETE' then
    perform {schema}.apply_retry(j.id) from {schema}.job j where j.id = old.id;
    return null;
  end if;

  -- Tells the job's groups how it has ended. A member with a `place` is the child of a workflow,
  -- and only a child's error is stored, for its parent.
  if new.origin = 'enqueue' then
    update {schema}.group_member m
    set ended_as = new.state,
      error = case
        when m.place is null then null
        -- Keeps the stored error if the group has finished, because the parent may have read it.
        when m.error is not null and (
          select g.finished_at is not null from {schema}.job_group g where g.id = m.group_id)
          then m.error
        when new.state = 'cancelled' then 'cancelled'
        else new.last_error
      end
    where m.job_id = new.id and m.job_id > 0;
  end if;

  -- A workflow is held while its handler asks for other steps than in its earlier runs. The end of
  -- the job ends that hold, which is in its step without a name; see `steps/step_record.sql`.
  -- `is true` keeps the planner from reading the index `job_step_held`.
  update {schema}.job_step s
  set hold = null, since = null
  where s.job_id = new.id and s.name = '' and (s.hold is not null) is true;

  -- Takes the subjects from the job's open waits, so that they match no event until a retry
  -- continues them. If the job was cancelled, so are the children that it waits for.
  for step in
    update {schema}.job_step s
    set subject_hash = null
    where s.job_id = new.id and s.finished_at is null
    returning s.*
  loop
    if step.kind = 'children' and new.state = 'cancelled' then
      perform {schema}.cancel_children(step);
    end if;
  end loop;

  -- Records the end event, except for three ends:
  --
  -- - a discarded delivery that has never started, as when its filter failed;
  -- - a job that an erasure has cancelled, because the event would spread the payload;
  -- - a job that was cancelled as replaced, because the newer job does its work.
  if (case new.state
    when 'discarded' then new.started_at is not null or new.origin = 'enqueue'
    else current_setting('postrider.erasing', true) is distinct from 'on'
      and new.ended_because is distinct from 'replaced'
  end) then
    perform {schema}.record_end_event(row(new.*)::{schema}.job_history);
  end if;

  return null;
end
$$;

-- Tells a retried job's groups and steps that it runs again.
create or replace function {schema}.apply_retry(job_id bigint) returns void
  language plpgsql as $$
begin
  -- The job is an unfinished member of its groups again. A member with a `place` is a child, whose
  -- end must wake its group.
  with member as (
    update {schema}.group_member m
    set ended_as = null
    where m.job_id = apply_retry.job_id and m.job_id > 0
    returning m.place
  )
  update {schema}.job j
  set is_awaited = true
  where j.id = apply_retry.job_id and exists (select from member m where m.place is not null);

  -- Lets the failed steps run again. A retry from a chosen step decides by itself what to forget.
  if current_setting('postrider.retry', true) is distinct from 'from_step'
    and exists (select from {schema}.job_step s where s.job_id = apply_retry.job_id)
  then
    perform {schema}.forget_failures(job_id);
  end if;
end
$$;

-- Returns the headers of a discard or cancel event that list the job's finished and unfinished
-- steps. The lists have at most 5,000 bytes together, and unfinished steps are the first to be left
-- out. A third header then says how many steps are missing.
create or replace function {schema}.step_headers(job_id bigint) returns jsonb
  language plpgsql stable as $$
begin
  return (
    with stored as (
      select s.name::text collate "default" as name, s.kind, s.finished_at,
        s.finished_at is not null and (s.kind is null or coalesce(s.failures, 0) = 0) as is_finished
      from {schema}.job_step s
      where s.job_id = step_headers.job_id and s.name <> ''
    ),

    -- The steps that have begun or failed, and have not finished. The beginning of a step is not
    -- stored, so most of them appear only in the reports of attempts.
    unfinished as (
      (select jsonb_array_elements_text(a.report -> 'unfinished') as name
       from {schema}.job_attempt a
       where a.job_id = step_headers.job_id
       union
       select s.name from stored s where s.kind = 'failure')
      except
      select s.name from stored s where s.is_finished
    ),

    -- All steps, the finished ones first, with the running total of their bytes. A name is quoted
    -- twice, because a header is a JSON string that contains a JSON array.
    named as (
      select n.name, n.finished_at is not null as is_finished,
        sum(octet_length(to_json(to_json(n.name)::text)::text))
          over (order by n.finished_at, n.name collate "C") as bytes
      from (
        select s.name, s.finished_at from stored s where s.is_finished
        union all
        select u.name, null from unfinished u) n
    )

    select jsonb_strip_nulls(jsonb_build_object(
      'postrider-finished-steps',
      to_json(array(
        select n.name from named n where n.is_finished and n.bytes <= 5000 order by n.bytes))::text,

      'postrider-unfinished-steps',
      to_json(nullif(array(
        select n.name from named n where not n.is_finished and n.bytes <= 5000 order by n.bytes),
        '{}'))::text,

      'postrider-omitted-steps',
      (select nullif(count(*), 0) from named n where n.bytes > 5000)::text)));
end
$$;
