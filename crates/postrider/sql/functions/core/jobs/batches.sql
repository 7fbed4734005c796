-- Finds and splits batches: rows of `job` and `job_history` that stand for several jobs.
--
-- A batch's row has the id, event and tenant of its first job. `batch_size` is the number of its
-- jobs, and `batch` has their `ids`, and the `seqs` and `times` of their events. Both are null in
-- the row of a single job. The other columns apply to all jobs of the row. Rows are split, but
-- never merged.
--
-- The ids of a batch's jobs are below the row's id plus 1,000. So the batch of the job 5,300 is
-- found among the rows with ids from 4,301 on. That bound is written `greatest(id, 0) - 1000`,
-- which cannot overflow for a negative id.

-- Returns the jobs of the batch $1. The planner inlines this function, so `tenant` costs nothing
-- unless it is used. The parameter has no name, for the reason given in `base/event_lookup.sql`.
create or replace function {schema}.members({schema}.job_batch)
  returns table (id bigint, event_seq bigint, event_occurred_at timestamptz, tenant text)
  language sql stable as $$
  select m.*, coalesce((select e.tenant::text from {schema}.event_at(m.seq, m.at) e), '')
  from (select unnest($1.ids) as id, unnest($1.seqs) as seq, unnest($1.times) as at) m
$$;

-- Returns the id of the row in `job` that contains a job: the id of its batch, or else its own.
create or replace function {schema}.unfinished_row_of(job_id bigint) returns bigint
  language plpgsql stable strict as $$
begin
  return coalesce(
    (select j.id from {schema}.job j
     where j.batch_size is not null
       and j.id < job_id and j.id > greatest(job_id, 0) - 1000
       and job_id = any((j.batch).ids)
     order by j.id desc limit 1),
    job_id);
end
$$;

-- Like `unfinished_row_of`, but also finds a job's batch in `job_history`.
create or replace function {schema}.row_of(job_id bigint) returns bigint
  language plpgsql stable strict as $$
begin
  return coalesce(
    (select h.id from {schema}.job_history h
     where h.state = 'completed' and h.batch_size is not null
       and h.id < job_id and h.id > greatest(job_id, 0) - 1000
       and job_id = any((h.batch).ids)
     order by h.id desc limit 1),
    {schema}.unfinished_row_of(job_id));
end
$$;

-- Returns the ids of the batches in the table `source`, which is `job` or `job_history`, that may
-- contain any of the next `most` jobs above the id `after`. It serves the part `job_chunk`, which
-- lists jobs by id, and may return more batches than that needs.
create or replace function {schema}.next_batches(
  source text, after bigint, most bigint, out ids bigint[])
  language plpgsql stable as $$
begin
  -- %s.%I is the table, $1 is `after`, and $2 is `most`. For each batch `b`, `before` counts the
  -- jobs in the batches before it, and `b` is not needed once these supply the `most` jobs. But up
  -- to 1,000 of them may not count because their ids are not above `after`, and up to 1,000 because
  -- they come after the first job of `b`. Hence the margin of 2,000.
  execute format(
    'select array(
       select b.id from (
         select j.id, sum(j.batch_size) over (order by j.id) - j.batch_size as before
         from %s.%I j
         where j.batch_size is not null and j.id > greatest($1, 0) - 1000
         order by j.id limit $2 + 1000) b
       where b.before < $2 + 2000)',
    {schema_literal}, source)
  into ids using after, most;
end
$$;

-- Plans the division of a batch. Returns a label for each of its jobs `ids`, and jobs with equal
-- labels are to share a row:
--
-- - The jobs that are not `chosen` stay together, with the label null.
-- - If `size` is null, so do the chosen ones, with the label 0.
-- - Otherwise the batch's first job, if chosen, gets a row of its own, and the other chosen jobs
--   get rows of up to `size` jobs.
create or replace function {schema}.part_labels(ids bigint[], chosen bigint[], size integer)
  returns bigint[] language plpgsql immutable set plan_cache_mode = force_generic_plan as $$
begin
  -- The division gives 0 for the first job, 1 for the next `size` jobs, and so on. With `size` 2
  -- and five chosen jobs, the labels are 0, 1, 1, 2, 2.
  return array(
    select case
      when m.id in (select unnest(chosen)) then coalesce((m.nth + size - 2) / size, 0)
    end
    from unnest(ids) with ordinality m(id, nth));
end
$$;

-- Returns the rows into which the batch `whole` is divided: one for each distinct label. `labels`
-- and `lanes` have an entry for each job. `lanes` are the lanes of their keys, or null.
create or replace function {schema}.divided_rows(
  whole {schema}.job_batch, lanes bigint[], labels bigint[])
  returns table (id bigint, event_seq bigint, event_occurred_at timestamptz, tenant text,
    batch_size smallint, batch {schema}.job_batch, key_lanes bigint[])
  language sql stable as $$
  select p.ids[1], p.seqs[1], p.times[1],
    coalesce((select e.tenant::text from {schema}.event_at(p.seqs[1], p.times[1]) e), ''),
    nullif(p.jobs, 1)::smallint,
    case when p.jobs > 1 then (p.ids, p.seqs, p.times)::{schema}.job_batch end,
    case when p.lanes[1] is not null then p.lanes end
  from (
    select count(*) as jobs, array_agg(m.id) as ids, array_agg(m.seq) as seqs,
      array_agg(m.at) as times, array_agg(m.lane) as lanes
    from (
      -- This one sort serves the grouping, and orders every array.
      select unnest(whole.ids) as id, unnest(whole.seqs) as seq, unnest(whole.times) as at,
        unnest(lanes) as lane, unnest(labels) as label
      order by label, id) m
    group by m.label) p
$$;

-- Divides `b`, a locked or deleted row of `job`, into its `divided_rows`, which all keep its state
-- and lease. In an ordered lane, each new row is placed by its first event. The function has the
-- owner's rights, because no role may call `divided_rows`.
create or replace function {schema}.divide_batch(b {schema}.job, labels bigint[])
  returns void language plpgsql security definer
  set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan as $$
begin
  with part as materialized (
    select * from {schema}.divided_rows(b.batch, b.key_lanes, labels)
  ),

  -- The row itself keeps the part with its first job. `key_hashes`, which version 0.3.0 stores for
  -- each job, would no longer fit it.
  shrunk as (
    update {schema}.job j
    set key_hashes = null,
      (batch_size, batch, key_lanes) = (
        select p.batch_size, p.batch, p.key_lanes from part p where p.id = b.id)
    where j.id = b.id
  )

  -- The other parts get new rows. `whole` supplies the values of the kept columns.
  insert into {schema}.job (id, event_seq, event_occurred_at, tenant, batch_size, batch, key_lanes,
    {kept_columns},
    due_at, lease_token, started_at, attempt, state, lane_id, place)
  select p.*,
    {kept_columns},
    b.due_at, b.lease_token, b.started_at, b.attempt, b.state, b.lane_id,
    case when b.place is not null then p.event_seq end
  from part p, (select b.*) whole
  where p.id <> b.id;
end
$$;

-- Divides `b`, a locked or deleted row of `job`, as `part_labels` plans it, and wakes its lane. A
-- claim calls `divide_batch` directly instead.
create or replace function {schema}.split_batch(b {schema}.job, chosen bigint[], size integer)
  returns void language plpgsql as $$
begin
  perform {schema}.divide_batch(b, {schema}.part_labels((b.batch).ids, chosen, size));

  -- Wakes the lane again, because a claim that has not seen the new rows may think it is empty.
  if b.lane_id is not null then
    {wake_lanes(jobs => (select b.subscription_id, b.lane_id), due_at => now())};
  end if;
end
$$;

-- Sets what the rest of the transaction means when it updates or deletes a batch's row. With true,
-- it means all of the batch's jobs. With false, which is the default, it means only the first, and
-- the trigger `split_changed_batch` gives the others new rows.
create or replace function {schema}.keep_batches_whole(whole boolean) returns text
  language sql as $$
  select set_config('postrider.batches', case when whole then 'whole' else '' end, true)
$$;

-- Takes unfinished jobs out of their batches, and locks them. Returns those that were in a batch.
--
--   tokens    for each job, the token under which it must be leased; or null for any state
--   together  whether the jobs from one batch stay in one row, which the transaction then changes
--             as a whole
--   waits     whether to wait for a batch that is locked, instead of skipping it
create or replace function {schema}.split_off(
  ids bigint[], tokens bigint[], together boolean, waits boolean)
  returns bigint[] language plpgsql
  set enable_seqscan = off set plan_cache_mode = force_generic_plan set jit = off as $$
declare
  seen record;
  locked {schema}.job;
  taken bigint[] := '{}';
  has_changed boolean;
begin
  loop
    has_changed := false;

    -- Finds each batch that may contain some of the jobs, and those jobs as `chosen`.
    for seen in
      select j.id, j.batch_size, j.lease_token,
        array(
          select m.id
          from (select unnest((j.batch).ids) as id) m
          -- A job is chosen if it is wanted, and its row has the wanted token. If `tokens` is null,
          -- both sides use 0 as the token, so that only the ids are compared. `is true` makes the
          -- `in` a hashed test instead of a join.
          where ((m.id, case when tokens is null then 0 else j.lease_token end) in (
            select wanted.id, coalesce(wanted.token, 0)
            from (select unnest(ids) as id, unnest(tokens) as token) wanted)) is true
        ) as chosen
      from {schema}.job j
      where j.batch_size is not null and j.id = any(array(
        -- The batches that start up to 1,000 below a wanted id. The ids are grouped by thousands,
        -- so that one scan of the index serves each group.
        select near.id
        from (
          select min(wanted.id), max(wanted.id)
          from (select unnest(ids) as id) wanted
          group by wanted.id / 1000) span
        cross join lateral (
          select near.id from {schema}.job near
          where near.batch_size is not null
            and near.id > greatest(span.min, 0) - 1000 and near.id <= span.max
            and (tokens is null or near.lease_token = any(tokens))
          offset 0) near))
      order by j.id
    loop
      continue when seen.chosen = '{}';

      if waits then
        select * into locked from {schema}.job j where j.id = seen.id for no key update;
      else
        select * into locked from {schema}.job j
        where j.id = seen.id for no key update skip locked;
        continue when not found;
      end if;

      -- Starts over if the batch has changed, because its jobs may have moved to rows that the
      -- query above could not see.
      has_changed := (locked.batch_size, locked.lease_token)
        is distinct from (seen.batch_size, seen.lease_token);
      exit when has_changed;

      -- With the `size` 1, the chosen jobs get a row each. With null, they get one row together.
      -- Nothing is split if they are to stay together and are the whole batch.
      if not together or cardinality(seen.chosen) < locked.batch_size then
        perform {schema}.split_batch(locked, seen.chosen, case when not together then 1 end);
      end if;

      taken := taken || seen.chosen;
    end loop;

    exit when not has_changed;
  end loop;

  perform {schema}.keep_batches_whole(together);
  return taken;
end
$$;

-- Inserts `b`, a deleted batch of `job_history`, again. Each of the `chosen` jobs gets a row of its
-- own, except that the job `omitted` gets none. `whole` supplies the values of the kept columns.
create or replace function {schema}.restore_completed(
  b {schema}.job_history, chosen bigint[], omitted bigint)
  returns void language sql as $$
  insert into {schema}.job_history (id, event_seq, event_occurred_at, tenant, batch_size, batch,
    {kept_columns},
    state, finished_at, started_at, session_id, attempt, extra_attempts)
  select p.id, p.event_seq, p.event_occurred_at, p.tenant, p.batch_size, p.batch,
    {kept_columns},
    b.state, b.finished_at, b.started_at, b.session_id, b.attempt, b.extra_attempts
  from {schema}.part_labels((b.batch).ids, chosen, 1) labels,
    {schema}.divided_rows(b.batch, null, labels) p,
    (select (b).*) whole
  where p.id is distinct from omitted
$$;

-- Takes completed jobs out of their batches, so that each has its own row in `job_history`.
create or replace function {schema}.split_off_completed(ids bigint[]) returns void
  language plpgsql security definer set search_path = pg_catalog, pg_temp set jit = off as $$
declare
  next_batch {schema}.job_history;
begin
  -- Keeps the trigger `split_changed_batch` from splitting the rows that are deleted here.
  perform {schema}.keep_batches_whole(true);

  -- Each round splits the first batch that still contains one of the jobs.
  loop
    select * into next_batch
    from {schema}.job_history h
    where h.state = 'completed' and h.batch_size is not null
      and h.id > (select min(i) - 1000 from unnest(ids) i)
      and h.id <= (select max(i) from unnest(ids) i)
      and exists (select from unnest((h.batch).ids) m where (m in (select unnest(ids))) is true)
    order by h.id limit 1;
    exit when not found;

    -- If another transaction has split the batch meanwhile, the search starts again.
    delete from {schema}.job_history h
    where h.id = next_batch.id and h.state = 'completed' and h.batch_size = next_batch.batch_size;
    continue when not found;

    perform {schema}.restore_completed(next_batch, ids, omitted => null);
  end loop;

  perform {schema}.keep_batches_whole(false);
end
$$;

-- Splits the batches above the id `after` that have events from a period into single jobs, up to
-- 20,000 jobs at a time. Returns whether there were any. Retention calls it before a day expires.
create or replace function {schema}.split_period(
  lower_bound timestamptz, upper_bound timestamptz, after bigint)
  returns boolean language plpgsql as $$
declare
  ids bigint[] := array(
    select unnest((j.batch).ids) from {schema}.job j
    where j.batch_size is not null and j.id > after
      and upper_bound > any((j.batch).times) and lower_bound <= any((j.batch).times)
    order by j.id limit 20000);
begin
  perform {schema}.split_off(ids, tokens => null, together => false, waits => true);
  return ids <> '{}';
end
$$;
