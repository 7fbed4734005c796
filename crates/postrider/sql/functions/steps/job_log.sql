-- A job's log: the entries that its handlers have appended, numbered from 1 across all attempts.
-- Engines write them with `append_log`, and applications read them with `job_log`.
--
-- A job has one row in `job_step` whose name is empty, for what concerns the whole job. Each append
-- locks that row. Entries therefore commit in the order of their numbers, and a reader that
-- continues after a number misses none.
--
-- An entry without `data` is a *gap*. It stands for the entries that were dropped at that point,
-- and counts them in `dropped`.

-- Converts the JSON text of an entry to jsonb. Returns null if the text is null or invalid, if the
-- entry would print as more than `bytes_max`, or if exponents such as 1e9999 expand it greatly.
create or replace function {schema}.storable_entry(json_text text, bytes_max integer) returns jsonb
  language plpgsql stable as $$
declare
  data jsonb;
begin
  data := {schema}.lossy_jsonb(json_text);

  return case
    when {schema}.is_short(data)
      or (select size.bytes <= bytes_max and not size.is_expanded
          from {schema}.json_size(data) size)
    then data
  end;
exception when data_exception or program_limit_exceeded then
  return null;
end
$$;

-- Returns the tenant and the attempt of a job whose handler may still log, and otherwise nulls.
create or replace function {schema}.logging_job(job_id bigint, token bigint,
  out tenant text, out attempt integer) language plpgsql as $$
begin
  -- Looks for the job among those that run under this lease. If the job is in a batch,
  -- `split_whole` gives it a row of its own, which the second try finds. The job is not locked
  -- here, because the handler's own transaction may hold that lock.
  for try in 1..2 loop
    select j.tenant, j.attempt
      into tenant, attempt
      from {schema}.job j
      where j.id = job_id and j.lease_token = token and j.batch_size is null;
    if found then
      return;
    end if;

    perform {schema}.split_whole(job_id, token);
  end loop;

  -- A handler that has completed its job in a transaction may go on logging for a minute, unless
  -- the job's arguments or its event have been erased. Erased arguments are JSON null.
  select h.tenant, h.attempt
    into tenant, attempt
    from {schema}.job_history h
    where h.id = job_id
      and h.state = 'completed'
      and h.finished_at > now() - interval '1 minute'
      and h.batch_size is null
      and h.arguments is distinct from 'null'
      and (h.event_seq is null or exists (
        select
        from {schema}.event_at(h.event_seq, h.event_occurred_at) e
        where e.headers -> 'postrider-erased' is null))
    limit 1
    for share;
end
$$;

-- Appends a *chunk*, which is the entries that an engine sends at one time, to the log. `chunk` is
-- its number within the run, by which a repeated call is recognized and ignored. Returns whether
-- the log has room for more, or false if the job may no longer log.
--
-- The arrays have one element for each entry: its level, its JSON text, and for a gap the number of
-- entries that the engine has dropped. An entry that exceeds a limit becomes a gap of one.
create or replace function {schema}.append_log(
  job_id bigint, token bigint, chunk integer, levels text[], json_texts text[], gaps integer[])
  returns boolean language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  entries_max constant integer := 10000;
  entry_bytes_max integer := (select t.data_bytes_max from {schema}.setting t);
  log_bytes_max integer := 4 * entry_bytes_max;
  job record := {schema}.logging_job(job_id, token);
  at timestamptz := clock_timestamp();
  latest {schema}.log_entry;
  entries {schema}.log_entry[];
  given record;
  data jsonb;
  bytes integer;
begin
  if job.attempt is null then
    return false;
  end if;

  -- Creates or locks the job's row with the empty name. `on conflict` locks it even if the
  -- condition of the update is false.
  insert into {schema}.job_step as s
      (job_id, name, tenant, started_at, finished_at, check_at, has_log)
    values (append_log.job_id, '', job.tenant, now(), now(), {schema}.next_step_check(now()), true)
    on conflict on constraint a_step_is_stored_once do update
      set has_log = true
      where s.has_log is null;

  select *
    into latest
    from {schema}.log_entry e
    where e.job_id = append_log.job_id
    order by e.number desc
    limit 1;
  if (latest.lease_token, latest.chunk) = (token, chunk) then
    return true;
  end if;

  for given in select * from unnest(levels, json_texts, gaps) g(level, json_text, dropped) loop
    -- `data` stays null for an entry that is not stored.
    data := case
      when coalesce(latest.number, 0) < entries_max
        then {schema}.storable_entry(given.json_text, entry_bytes_max)
    end;
    bytes := octet_length(data::text);
    if coalesce(latest.bytes_so_far, 0) + bytes > log_bytes_max then
      data := null;
    end if;

    -- A gap right after another one only raises that one's count, up to the largest integer.
    if data is null and latest.dropped > 0 then
      latest.dropped := least(latest.dropped + greatest(given.dropped, 1)::bigint, 2147483647);
      -- Usually `latest` is the last element of `entries`, which is replaced. If `entries` is
      -- empty, `latest` is a gap that an earlier call has stored. It then becomes the first
      -- element, and the insert below updates its row.
      entries[greatest(cardinality(entries), 1)] := latest;
      continue;
    end if;

    -- The fields are in the order of the columns of `log_entry`.
    latest := row(
      job_id,
      at,
      token,
      coalesce(latest.number, 0) + 1,
      job.attempt,
      chunk,
      -- The columns `bytes_so_far`, `dropped` and `level`:
      coalesce(latest.bytes_so_far, 0) + case when data is null then 0 else bytes end,
      case when data is null then greatest(given.dropped, 1) else 0 end,
      case when data is not null then given.level end,
      data);
    entries := entries || latest;
  end loop;

  -- The only entry that can conflict is a stored gap whose count has grown.
  insert into {schema}.log_entry
    select e.job_id, e.at, token, e.number, e.attempt, append_log.chunk, e.bytes_so_far, e.dropped,
      e.level, e.data
    from unnest(entries) e
    on conflict on constraint an_entry_is_numbered_once do update
      set dropped = excluded.dropped, lease_token = excluded.lease_token, chunk = excluded.chunk;

  -- A log with no more than 1 KiB of room counts as full.
  return latest.number < entries_max and latest.bytes_so_far < log_bytes_max - 1024;
end
$$;

-- Public API: returns the next entries of the log of a job that `job_details` finds, after the number
-- `after`. That is up to 1,000 entries or about 256 KiB. `level` is null unless a logger wrote the
-- entry. One without a `value` stands for the entries that were `dropped` there.
create or replace function {schema}.job_log(
  job_id bigint, after integer default 0, tenant text default '', kind text default null)
  returns table (number integer, at timestamptz, attempt integer, level text, value jsonb,
    dropped integer)
  language plpgsql stable security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
begin
  if exists (select from {schema}.job_details(job_id, tenant, kind)) then
    return query {log_page(job_id => job_log.job_id, after => coalesce(after, 0))};
  end if;
end
$$;
