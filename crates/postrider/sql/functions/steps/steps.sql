-- Stores the results of a job's steps. Every write locks the job and checks its lease token.
--
-- `job_step` has a row for each step, and its `kind` tells them apart:
--
--   null         a step with a result. With a `due_at` it is a sleep, and with a `type` too, it is
--                a wait for an event (`waits.sql`).
--   'failure'    a step with attempts of its own that has failed (`step_failures.sql`)
--   'condition'  a wait until the handler's check returns something (`waits.sql`)
--   'children'   a wait for the jobs that the step has started (`children.sql`)
--
-- One more row, whose name is empty, has what concerns the whole job, such as its progress and its
-- record (`step_record.sql`).
--
-- In the functions of this folder, `token` is the job's lease token, `shift` is the offset of
-- Postrider's clock, which tests move, and `w` is a row of `job_step`, usually a wait. The last
-- argument of the core's checks, such as `check_text`, is a position in a batch, and is null here.
--
-- A search of one job's steps often wraps its other conditions in `(...) is true`. That hides them
-- from the planner, which might otherwise choose the wrong one of the table's partial indexes.

-- Checks a new step whose result has this many `bytes`. Rejects an invalid name, and a step that
-- takes its job over the limit on steps or on the size of all results.
--
-- Returns the running totals that the step stores: its `ordinal` among the job's steps, and the
-- size of the results before it. A shared counter instead would make the transactions of parallel
-- steps wait for each other.
create or replace function {schema}.admit_step(job_id bigint, name text, bytes integer,
  out ordinal integer, out bytes_before bigint) language plpgsql as $$
declare
  steps_max constant integer := 1000;
  -- The limit for one result. A wait's copy of an incoming webhook may be larger, but adds only
  -- this much to the total.
  result_bytes_max bigint := (select t.data_bytes_max from {schema}.setting t);
  total_bytes_max bigint := 16 * result_bytes_max;
  latest_ordinal integer;
begin
  if {schema}.is_name(name, 255) is not true then
    perform {schema}.check_text('name', name, 255, null);
  end if;

  -- Continues the totals of the latest steps, which spares reading all steps. Parallel steps may
  -- share the highest ordinal: after two steps with the ordinal 5, this one gets 7. All three
  -- values are null for the job's first step.
  select max(s.ordinal),
      max(s.ordinal) + count(*),
      max(s.bytes_before) + sum(least(s.bytes, result_bytes_max))
    into latest_ordinal, ordinal, bytes_before
    from {schema}.job_step s
    where s.job_id = admit_step.job_id
      and s.ordinal = (
        select latest.ordinal
        from {schema}.job_step latest
        where latest.job_id = admit_step.job_id and latest.ordinal is not null
        order by latest.ordinal desc
        limit 1);
  if ordinal / 100 = latest_ordinal / 100
    and ordinal <= steps_max
    and bytes_before + bytes <= total_bytes_max
  then
    return;
  end if;

  -- Those totals may be too low, because parallel steps can miss each other. So all steps are
  -- counted anew when the ordinal enters a new hundred, as from 99 to 100. They are also counted
  -- for the job's first step, and before a step is rejected.
  select count(*) + 1, coalesce(sum(least(s.bytes, result_bytes_max)), 0)
    into ordinal, bytes_before
    from {schema}.job_step s
    where s.job_id = admit_step.job_id and s.name not in ('', admit_step.name);
  if ordinal > steps_max or bytes_before + bytes > total_bytes_max then
    perform {schema}.refuse('PR003', 'name',
      format('a job may have %s steps, and %s bytes of results', steps_max, total_bytes_max),
      'Divide the work among children.');
  end if;
end
$$;

-- Raises the error for a step whose name belongs to a finished step of the same job.
create or replace function {schema}.refuse_finished(name text) returns void language sql as $$
  select {schema}.refuse('PR002', 'name',
    format('name: the step %s has already finished', to_json(name)),
    'Give each step of a job its own name.')
$$;

-- Stores a finished step with its `output`. `output_text` is the exact text that later runs get, or
-- null if the text of `output` serves.
create or replace function {schema}.store_step(
  job_id bigint, token bigint, name text, output jsonb, duration interval, output_text text)
  returns void language plpgsql as $$
declare
  job_tenant text := {schema}.lock_leased_job(job_id, token);
  at timestamptz := clock_timestamp();
  size integer;
  totals record;
begin
  -- `is_short` accepts JSON of up to 1,024 bytes, which is within every limit.
  if not {schema}.is_short(output) then
    perform {schema}.check_json('output', output, null);
  end if;

  -- A JSON escape takes up to six bytes for one, so only blanks can make `output_text` much longer
  -- than six times the size of `output`. Such a text gets a size check of its own.
  size := coalesce(octet_length(output::text), 0);
  if octet_length(output_text) > 6 * size + 1024 then
    perform {schema}.check_size('output', octet_length(output_text), null);
  end if;

  totals := {schema}.admit_step(job_id, name, size);
  insert into {schema}.job_step as s (
      job_id, name, tenant,
      started_at, finished_at, check_at,
      bytes, output, output_text,
      ordinal, bytes_before, lease_token)
    values (
      store_step.job_id, store_step.name, job_tenant,
      at - least(greatest(duration, '0'), '1 day'), at, {schema}.next_step_check(at),
      size, store_step.output, store_step.output_text,
      totals.ordinal, totals.bytes_before, token)
    on conflict on constraint a_step_is_stored_once do nothing;
  if found then
    return;
  end if;

  -- The step already has a row. It has failed before, or is a condition that is now true, or was a
  -- wait until a deployment changed the code.
  update {schema}.job_step s
    set finished_at = at,
      bytes = size,
      output = store_step.output,
      output_text = store_step.output_text,
      lease_token = token,
      subject_hash = null,
      -- Only a condition keeps these columns. For any other kind the subquery has no row, which
      -- sets them to null.
      (kind, due_at, type, selection, subject, since) = (
        select s.kind, s.due_at, s.type, s.selection, s.subject, s.since where s.kind = 'condition')
    where s.job_id = store_step.job_id
      and s.name = store_step.name
      and s.finished_at is null
      and s.kind is distinct from 'children';
  if not found then
    perform {schema}.refuse_finished(name);
  end if;
end
$$;

-- Converts JSON text to jsonb. The escapes of U+0000 and of half a surrogate pair, which jsonb
-- cannot store, become U+FFFD.
create or replace function {schema}.lossy_jsonb(json_text text) returns jsonb
  language plpgsql immutable as $$
declare
  -- Stands for a backslash that must stay as it is. Valid JSON never contains this character.
  mask constant text := chr(1);
  masked text;
begin
  if json_text !~* E'\\\\u(0000|d[89a-f])' then
    return json_text::jsonb;
  end if;

  -- Raises an error unless the text is valid JSON.
  perform json_text::json;

  -- Masks the escaped backslashes, and then the complete surrogate pairs.
  masked := replace(json_text, E'\\\\', mask || mask);
  masked := regexp_replace(masked, E'\\\\(ud[89ab]..)\\\\(ud[c-f]..)',
    mask || E'\\1' || mask || E'\\2', 'gi');

  -- Replaces the escapes that are left, and removes the masks.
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
  -- The null is `output_text`.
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
  job_tenant text := {schema}.lock_leased_job(job_id, token);
  at timestamptz := clock_timestamp();
begin
  -- The fast path. A short result among a job's first 16 steps cannot exceed a limit, and takes one
  -- statement. The checks of `store_step` would cost as much again.
  if {schema}.is_short(parsed) and octet_length(output) <= 1024 and {schema}.is_name(name, 255) then
    insert into {schema}.job_step (
        job_id, name, tenant,
        started_at, finished_at, check_at,
        bytes, output, output_text,
        ordinal, bytes_before, lease_token)
      select save_step_text.job_id, save_step_text.name, job_tenant,
        at - least(greatest(duration, '0'), '1 day'), at, {step_check_at(at => at, setting => t)},
        octet_length(parsed::text), parsed, nullif(save_step_text.output, parsed::text),
        earlier.steps + 1, earlier.bytes, token
      from {schema}.setting t,
        lateral (
          select count(*) as steps, coalesce(sum(least(s.bytes, t.data_bytes_max)), 0) as bytes
          from (
            select stored.bytes
            from {schema}.job_step stored
            where stored.job_id = save_step_text.job_id and stored.name <> ''
            limit 16) s) earlier
      where earlier.steps < 16
      on conflict on constraint a_step_is_stored_once do nothing;
    if found then
      return;
    end if;

    -- The fast path for a condition that is now true, which got its row when its wait began.
    -- `is true` keeps the planner from reading the index on the ordinal.
    update {schema}.job_step s
      set finished_at = at,
        bytes = octet_length(parsed::text),
        output = parsed,
        output_text = nullif(save_step_text.output, parsed::text),
        lease_token = token,
        subject_hash = null
      where s.job_id = save_step_text.job_id
        and s.name = save_step_text.name
        and (s.kind = 'condition' and s.finished_at is null and s.ordinal <= 16) is true;
    if found then
      return;
    end if;
  end if;

  -- The last argument is `output_text`. For a short result it is null if jsonb prints the same
  -- text. A long result is not printed for that comparison, because its size has not been checked
  -- yet.
  perform {schema}.store_step(job_id, token, name, parsed, duration,
    case when not {schema}.is_short(parsed) then output else nullif(output, parsed::text) end);
end
$$;

-- Stores the progress of a running job, as the `output` of its row without a name.
create or replace function {schema}.report_progress(job_id bigint, token bigint, progress jsonb)
  returns void language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  job_tenant text := {schema}.lock_leased_job(job_id, token);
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
