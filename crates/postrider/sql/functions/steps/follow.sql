-- The functions with which an application follows its jobs, which is to await their results or
-- logs. `src/follower.rs` explains the notifications.

-- Public API: returns the id of the newest unfinished job of a kind with this key, or else of the
-- newest one in the history, or null.
create or replace function {schema}.find_job(kind text, key text, tenant text default '')
  returns bigint language plpgsql stable security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  kind_id integer := (
    select s.id
    from {schema}.subscription s
    where s.name = {schema}.current_name(kind)
      and s.source = 'enqueue'
      and s.deleted_at is null
      and not {schema}.is_own(s.name));
begin
  if kind_id is null then
    perform {schema}.refuse_kind(kind, null);
  end if;

  -- Both searches must use the index on the key. `is true` keeps the planner from reading all jobs
  -- of the kind instead, and `+ 0` from reading all jobs in the order of their ids.
  return coalesce(
    (select max(j.id + 0)
     from {schema}.job j
     where j.key = find_job.key
       and j.event_seq is null
       and j.tenant = find_job.tenant
       and (j.subscription_id = kind_id) is true),
    (select max(h.id + 0)
     from {schema}.job_history h
     where h.key = find_job.key
       and h.event_seq is null
       and h.tenant = find_job.tenant
       and h.subscription_id = kind_id));
end
$$;

-- Public API: checks many jobs in one call, as the libraries do for their waiters. Returns the
-- `answers` to the requests that have news, and `is_cut` if it has stopped at about 4 MB. An answer
-- has the `place` of its request, from 0, and the job's `state`, `output`, `error`, `reason` and
-- log `entries`. Its `state` is null if there is no such job. An output that was erased is given as
-- an object with the cause in `output_not_stored`, like one that could not be stored.
--
-- - `requests`: An array of objects with `job_id`, `tenant` and `kind`, and with `after` to read
--   the log.
-- - `announces`: Whether to ask the engines for notifications of news.
create or replace function {schema}.follow_jobs(requests jsonb, announces boolean)
  returns json language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
  set timezone = 'UTC' as $$
declare
  bytes_max constant integer := 4000000;
  request record;
  status record;
  reason text;
  entries json;
  answer json;
  answers json[] := '{}';
  bytes bigint := 0;
begin
  -- For a minute after `following`, engines notify the followers of ended jobs and new log entries.
  -- A full notification queue would fail this call, so nothing is sent once the queue is half full.
  if announces and pg_notification_queue_usage() < 0.5 then
    perform pg_notify({channel}, 'following');
  end if;

  -- Most requests are for unfinished jobs without news, which this query drops with one or two
  -- probes each. It keeps a request in two cases:
  -- - The first subquery has no row, and so is null: the job has ended, or no such job exists.
  -- - The request is for the log, which has an entry beyond `after`.
  for request in
    select r.*
    from rows from (
      jsonb_to_recordset(requests) as (job_id bigint, tenant text, kind text, after integer))
      with ordinality r(job_id, tenant, kind, after, place)
    where (
        select true
        from {schema}.job j
        where j.id = r.job_id
          and j.tenant = r.tenant
          and j.event_seq is null
          and (r.kind is null or (
            select r.kind = s.name or r.kind = any(s.former_names)
            from {schema}.subscription s
            where s.id = j.subscription_id))) is null
      or (r.after is not null and (
        select true
        from {schema}.log_entry e
        where e.job_id = r.job_id and e.number > r.after
        limit 1))
    order by r.place
  loop
    -- The state is read before the log, so the log of a job that has ended is complete.
    select * into status from {schema}.job_status(request.job_id, request.tenant, request.kind);
    entries := case when request.after is not null then (
      select json_agg(e order by e.number)
      from {schema}.job_log(request.job_id, request.after, request.tenant, request.kind) e) end;
    continue when status.state in ('pending', 'running') and entries is null;

    -- A request without `after` is for the result. If an erasure has removed the output, a
    -- placeholder says so.
    if status.state = 'completed' and status.output is null and request.after is null then
      status.output := {erased_output(id => request.job_id)};
    end if;

    reason := null;
    if status.state in ('discarded', 'cancelled') then
      begin
        select d.reason
          into reason
          from {schema}.job_details(request.job_id, request.tenant, request.kind) d;
      exception when undefined_function then
        -- On Citus, the job's node is migrated after the coordinator, and may lack the function.
        null;
      end;
    end if;

    answer := json_build_object(
      'place', request.place - 1,
      'state', status.state,
      'output', case when request.after is null then status.output end,
      'error', status.error,
      'reason', reason,
      'entries', entries);
    answers := answers || answer;

    bytes := bytes + pg_column_size(answer);
    exit when bytes > bytes_max;
  end loop;

  return json_build_object('answers', answers, 'is_cut', bytes > bytes_max);
end
$$;
