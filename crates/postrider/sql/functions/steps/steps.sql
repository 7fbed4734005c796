-- Stores and reads the steps of a job. Every write locks the job and checks its lease token.

drop function if exists {schema}.check_step(bigint, text, integer);

-- Returns the running totals of a new step. Rejects an invalid name, and a step that takes its job
-- over a limit.
--
-- The totals continue those of the latest steps. A shared counter would make the transactions of
-- parallel steps wait for each other. Such steps share an ordinal, or miss each other, so every
-- hundredth counts them all.
create or replace function {schema}.admit_step(job_id bigint, name text, bytes integer,
  out ordinal integer, out bytes_before bigint) language plpgsql as $$
declare
  steps_max constant integer := 1000;
  -- A wait's copy of an incoming webhook may be larger, and counts as this size.
  result_max bigint := (select t.data_bytes_max from {schema}.setting t);
  bytes_max bigint := 16 * result_max;
  latest integer;
begin
  if {schema}.is_name(name, 255) is not true then
    perform {schema}.check_text('name', name, 255, null);
  end if;

  select max(s.ordinal), max(s.ordinal) + count(*),
    max(s.bytes_before) + sum(least(s.bytes, result_max))
    into latest, ordinal, bytes_before from {schema}.job_step s
    where s.job_id = admit_step.job_id and s.ordinal = (
      select l.ordinal from {schema}.job_step l
      where l.job_id = admit_step.job_id and l.ordinal is not null order by l.ordinal desc limit 1);
  if ordinal / 100 = latest / 100 and ordinal <= steps_max
      and bytes_before + bytes <= bytes_max then
    return;
  end if;

  select count(*) + 1, coalesce(sum(least(s.bytes, result_max)), 0) into ordinal, bytes_before
    from {schema}.job_step s
    where s.job_id = admit_step.job_id and s.name not in ('', admit_step.name);
  if ordinal > steps_max or bytes_before + bytes > bytes_max then
    perform {schema}.refuse('PR003', 'name',
      format('a job may have %s steps, and %s bytes of results', steps_max, bytes_max),
      'Divide the work among children.');
  end if;
end
$$;

create or replace function {schema}.refuse_finished(name text) returns void language sql as $$
  select {schema}.refuse('PR002', 'name',
    format('name: the step %s has already finished', to_json(name)),
    'Give each step of a job its own name.')
$$;

-- Stores a finished step. `output_text` is null if the text of `output` is what later runs should
-- get.
create or replace function {schema}.store_step(
  job_id bigint, token bigint, name text, output jsonb, duration interval, output_text text)
  returns void language plpgsql as $$
declare
  job_tenant text := {schema}.hold_job(job_id, token);
  at timestamptz := clock_timestamp();
  size integer;
  totals record;
begin
  if not {schema}.is_short(output) then
    perform {schema}.check_json('output', output, null);
  end if;

  size := coalesce(octet_length(output::text), 0);
  -- An escape takes six bytes for one. Only blanks can make the text longer than that.
  if octet_length(output_text) > 6 * size + 1024 then
    perform {schema}.check_size('output', octet_length(output_text), null);
  end if;

  totals := {schema}.admit_step(job_id, name, size);
  insert into {schema}.job_step as s
      (job_id, name, tenant, started_at, finished_at, check_at, bytes, output, output_text, ordinal,
        bytes_before, lease_token)
    values (store_step.job_id, store_step.name, job_tenant, at - least(greatest(duration, '0'),
      '1 day'), at, {schema}.next_step_check(at), size, store_step.output, store_step.output_text,
      totals.ordinal, totals.bytes_before, token)
    on conflict on constraint a_step_is_stored_once do nothing;
  if found then
    return;
  end if;

  -- The step has failed before, or is a condition that now holds, or was a wait until a deployment.
  update {schema}.job_step s
    set finished_at = at, bytes = size, output = store_step.output,
      output_text = store_step.output_text, lease_token = token, subject_hash = null,
      -- Only a condition keeps these; without a row, they become null.
      (kind, due_at, type, selection, subject, since) = (
        select s.kind, s.due_at, s.type, s.selection, s.subject, s.since where s.kind = 'condition')
    where s.job_id = store_step.job_id and s.name = store_step.name and s.finished_at is null
      and s.kind is distinct from 'children';
  if not found then
    perform {schema}.refuse_finished(name);
  end if;
end
$$;

-- Converts JSON text to jsonb, with U+FFFD for what that cannot hold: U+0000 and half a surrogate
-- pair.
create or replace function {schema}.lossy_jsonb(json_text text) returns jsonb
  language plpgsql immutable as $$
declare
  -- Stands for a backslash that must stay. Valid JSON has no such character.
  mask constant text := chr(1);
  masked text;
begin
  if json_text !~* E'\\\\u(0000|d[89a-f])' then
    return json_text::jsonb;
  end if;
  perform json_text::json;
  masked := replace(json_text, E'\\\\', mask || mask);
  masked := regexp_replace(masked, E'\\\\(ud[89ab]..)\\\\(ud[c-f]..)',
    mask || E'\\1' || mask || E'\\2', 'gi');
  masked := regexp_replace(masked, E'\\\\u(?:0000|d[89a-f]..)', E'\\\\ufffd', 'gi');
  return replace(masked, mask, E'\\')::jsonb;
end
$$;

-- Public API: stores the result of a running job's step in the transaction that did the step's
-- work. `token` is the lease token that came with the job, and `duration` is how long the step
-- took.
create or replace function {schema}.save_step(
  job_id bigint, token bigint, name text, output jsonb default null, duration interval default null)
  returns void language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
begin
  perform {schema}.store_step(job_id, token, name, output, duration, null);
end
$$;

-- Public API: like `save_step`, for a result that is given as the text of its JSON. Later runs get
-- exactly that text, whereas jsonb reorders keys, rewrites numbers and refuses U+0000.
create or replace function {schema}.save_step_text(
  job_id bigint, token bigint, name text, output text, duration interval default null)
  returns void language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
  set plan_cache_mode = force_generic_plan as $$
declare
  parsed jsonb := {schema}.lossy_jsonb(output);
  job_tenant text := {schema}.hold_job(job_id, token);
  at timestamptz := clock_timestamp();
begin
  -- A short result among a job's first 16 cannot exceed a limit, and takes one statement. The
  -- checks of `store_step` would cost as much again.
  if {schema}.is_short(parsed) and octet_length(output) <= 1024 and {schema}.is_name(name, 255) then
    insert into {schema}.job_step
      (job_id, name, tenant, started_at, finished_at, check_at, bytes, output, output_text, ordinal,
        bytes_before, lease_token)
    select save_step_text.job_id, save_step_text.name, job_tenant,
      at - least(greatest(duration, '0'), '1 day'), at, {step_check_at(at => at, setting => t)},
      octet_length(parsed::text), parsed, nullif(save_step_text.output, parsed::text),
      earlier.steps + 1, earlier.bytes, token
    from {schema}.setting t, lateral (
      select count(*) as steps, coalesce(sum(least(s.bytes, t.data_bytes_max)), 0) as bytes
      from (select x.bytes from {schema}.job_step x
        where x.job_id = save_step_text.job_id and x.name <> '' limit 16) s) earlier
    where earlier.steps < 16
    on conflict on constraint a_step_is_stored_once do nothing;
    if found then
      return;
    end if;

    -- A condition that now holds was admitted when its wait began. `is true` keeps the planner
    -- from reading the index on the ordinal.
    update {schema}.job_step s
      set finished_at = at, bytes = octet_length(parsed::text), output = parsed,
        output_text = nullif(save_step_text.output, parsed::text), lease_token = token,
        subject_hash = null
      where s.job_id = save_step_text.job_id and s.name = save_step_text.name
        and (s.kind = 'condition' and s.finished_at is null and s.ordinal <= 16) is true;
    if found then
      return;
    end if;
  end if;

  perform {schema}.store_step(job_id, token, name, parsed, duration,
    case when not {schema}.is_short(parsed) then output else nullif(output, parsed::text) end);
end
$$;

create or replace function {schema}.report_progress(job_id bigint, token bigint, progress jsonb)
  returns void language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  job_tenant text := {schema}.hold_job(job_id, token);
begin
  if not {schema}.is_short(progress) then
    perform {schema}.refuse('PR002', 'progress', 'progress: is longer than 1024 bytes');
  end if;
  insert into {schema}.job_step (job_id, name, tenant, started_at, finished_at, check_at, output)
    values (report_progress.job_id, '', job_tenant, now(), now(),
      {schema}.next_step_check(now()), progress)
    on conflict on constraint a_step_is_stored_once do update
      set finished_at = now(), output = progress;
end
$$;
