-- The steps of an erasure for jobs and what creates them. Each call handles a chunk of rows above
-- the id `after`, for the selection `w`, which says whose data is erased. It returns the `last` id
-- read, or null at the table's end. `erase_selection.sql` explains this in full, and `erase.sql`
-- the order of the steps.

-- The step `adopted`: deletes the selected rows of adopted outbox tables that are not events yet.
create or replace function {schema}.erase_adopted(w jsonb, after bigint,
  out last bigint, out counts jsonb) language plpgsql as $$
declare
  ids bigint[];
  matches bigint;
begin
  select case count(*) when 2000 then max(r.id) end,
      array_agg(r.id)
        filter (where {schema}.is_selected(w, r.tenant, r.subject, r.key, r.data, null))
    into last, ids
    from (select * from {schema}.adoption_row r where r.id > after order by r.id limit 2000) r;

  matches := cardinality(ids);
  if not (w -> 'dry_run')::boolean then
    delete from {schema}.adoption_row r where r.id = any(ids);
    get diagnostics matches = row_count;
    -- A row that was set aside meanwhile has been inserted anew, and the delete has missed it.
    -- Returning `after` as `last` has the chunk read again.
    if matches < cardinality(ids) then
      last := after;
    end if;
  end if;

  counts := jsonb_build_object('other_rows', matches);
end
$$;

-- The steps `cancel` and `await`: cancels the selected pending jobs, and asks the running ones to
-- stop. `waits_for` names a selected job that has not ended yet.
create or replace function {schema}.erase_unfinished(w jsonb, after bigint,
  out last bigint, out counts jsonb, out waits_for text) language plpgsql as $$
declare
  ids bigint[];
  locked_ids bigint[];
begin
  select * into last, ids from {schema}.selected_jobs(w, 'job', after);
  if (w -> 'dry_run')::boolean or ids = '{}' then
    counts := jsonb_build_object('jobs', cardinality(ids), 'cancelled_jobs', cardinality(ids));
    return;
  end if;

  -- A job in a batch first gets a row of its own.
  perform {schema}.split_off(ids, tokens => null, together => false, waits => false);
  locked_ids := array(
    select j.id from {schema}.job j where j.id = any(ids) and j.cancel_requested_at is null
    order by j.id for update skip locked);

  -- A cancel event would copy the payload, so none may be recorded. The setting prevents that for
  -- the pending jobs, which end in this transaction.
  --
  -- A running job ends later, in another transaction. A job notes the id of its cancel event in its
  -- row of `job_step` with the empty name. That row now gets the nil UUID, as if the event existed
  -- already.
  perform set_config('postrider.erasing', 'on', true);
  insert into {schema}.job_step as s
      (job_id, name, tenant, started_at, finished_at, check_at, cancel_event_id)
    select j.id, '', j.tenant, now(), now(), {schema}.next_step_check(now()), repeat('0', 32)::uuid
    from {schema}.job j
    where j.id = any(ids) and j.state = 'running'
      and (
        select u.cancel_event is not null
        from {schema}.subscription u
        where u.id = j.subscription_id)
    on conflict on constraint a_step_is_stored_once do update
      set cancel_event_id = excluded.cancel_event_id where s.cancel_event_id is null;

  update {schema}.job j set cancel_requested_at = now(), ended_because = 'erased'
    where j.id = any(locked_ids) and j.state = 'running';

  with gone as (
    delete from {schema}.job j where j.id = any(locked_ids) and j.state = 'pending' returning j.*
  ),
  {end_pending_jobs(
    jobs => gone,
    state => 'cancelled',
    at => now(),
    reason => 'erased',
    error => coalesce(j.last_error, 'cancelled by an erasure'))}
  select jsonb_build_object('cancelled_jobs', cardinality(locked_ids)) into counts;

  select format('job %s, which %s', j.id,
      case j.state when 'running' then 'is running and was asked to stop'
        else 'an open transaction holds' end)
    into waits_for
    from {schema}.job j
    -- A job that could not be locked may still be in a batch.
    where j.id = any(ids || array(
      select {schema}.unfinished_row_of(i) from unnest(ids) i where i <> all(locked_ids)))
    order by j.id limit 1;

  -- No job is left, but one has ended by itself before it could be locked. It may have created
  -- webhook deliveries, so the chunk is read again.
  if not found and cardinality(locked_ids) < cardinality(ids) then
    last := after;
  end if;
end
$$;

-- The step `finished`: clears or deletes the selected finished jobs, their attempts and steps, and
-- the copies of their results. A cleared job must not be retried. The reason `erased` prevents
-- that, and for version 0.3.0 the error `[erased]` does.
create or replace function {schema}.erase_finished(w jsonb, after bigint,
  out last bigint, out counts jsonb) language plpgsql as $$
declare
  deletes boolean := w -> 'delete';
  ids bigint[];
begin
  select * into last, ids from {schema}.selected_jobs(w, 'job_history', after);

  -- Only the jobs that still have something to clear count. A job in a batch has nothing.
  if not deletes then
    ids := array(
      select h.id
      from {schema}.job_history h
      where h.id = any(ids)
        and (h.output is not null
          or h.arguments <> 'null'
          or h.headers is not null
          -- An error that is not cleared yet. A discarded or cancelled job without an error counts
          -- too, because it must get `[erased]`.
          or coalesce(h.last_error <> '[erased]', h.state <> 'completed')
          or h.id in (select s.job_id from {schema}.job_step s where s.job_id = any(ids))
          or h.id in (
            select a.job_id from {schema}.job_attempt a
            where a.job_id = any(ids) and (a.error <> '[erased]' or a.report is not null))));
  end if;

  counts := jsonb_build_object('jobs', cardinality(ids));
  if (w -> 'dry_run')::boolean or ids = '{}' then
    return;
  end if;

  -- A subscription has a copy of the error of the last job on which its filter failed.
  update {schema}.subscription s set filter_error = null, filter_error_at = null
    where (s.id, s.filter_error) in (
      select h.subscription_id, h.last_error from {schema}.job_history h where h.id = any(ids));

  -- The jobs' steps are deleted, except the *links*, which are the steps that have started
  -- children. Later chunks need a link to see that a child's parent was selected, so it gets the
  -- `link_mark`. It stays until `erase_waits` deletes it, or for the 30 days in which an
  -- interrupted erasure can be continued.
  --
  -- A job whose event has expired may be another customer's. Its links are deleted too, so that
  -- they select no children.
  with links as (
    update {schema}.job_step s
    set selection = jsonb_build_object('erasure', {schema}.link_mark(w)), digests = null,
      check_at = now() + interval '30 days'
    where s.job_id = any(ids) and s.kind = 'children' and (
      select h.event_seq is null or exists (
        select from {schema}.event e
        where e.seq = h.event_seq and e.occurred_at = h.event_occurred_at)
      from {schema}.job_history h where h.id = s.job_id limit 1)
    returning s.job_id, s.name
  )

  delete from {schema}.job_step s
    where s.job_id = any(ids) and (s.job_id, s.name) not in (table links);

  if deletes then
    perform {schema}.split_off_completed(ids);
    -- A timer's unique key stays. Without it, the timer's repair would set another job for the
    -- application's row.
    delete from {schema}.unique_key u where u.job_id = any(ids) and u.timer_time is null;
    delete from {schema}.job_history h where h.id = any(ids);
    delete from {schema}.job_attempt a where a.job_id = any(ids);
  else
    update {schema}.job_history h
      set output = null,
        headers = null,
        arguments = case when h.arguments is not null then 'null'::jsonb end,
        ended_because = case when h.state <> 'completed' then 'erased'::{schema}.end_reason end,
        is_output_erased = case when h.output <> 'null' then true else h.is_output_erased end,
        last_error =
          case when h.last_error is not null or h.state <> 'completed' then '[erased]' end
      where h.id = any(ids);

    update {schema}.job_attempt a
      set report = null, error = case when a.error is not null then '[erased]' end
      where a.job_id = any(ids);
  end if;

  perform {schema}.clear_child_results(ids);
  delete from {schema}.endpoint_fanout f where f.job_id = any(ids);
  update {schema}.periodic p set last_error = null where p.last_job_id = any(ids);

  -- A key that was held for one of these jobs continues with its next job. Its lane keeps the
  -- tenant and the key only if it has limits of its own.
  update {schema}.lane l
    set held = null, held_reason = null, held_until = null, held_at = null, held_job_id = null,
      next_due_at = now(), version = l.version + 1,
      tenant = case when num_nonnulls(l.running_max, l.rate_jobs) > 0 then l.tenant end,
      key = case when num_nonnulls(l.running_max, l.rate_jobs) > 0 then l.key end
    where l.held is not null and l.held_job_id = any(ids);
end
$$;

-- The step `copies`: clears two copies of a job's error that can outlive the job: the reason why a
-- key is held, and the last error of a subscription's filter. Without the job, nothing says whose
-- data such a copy has. The key stays held.
create or replace function {schema}.erase_copies(w jsonb, out last bigint, out counts jsonb)
  language plpgsql as $$
declare
  -- The held keys with a reason to clear: those that are selected, and those of the selection's
  -- tenant whose job has expired. If all tenants are searched, the `coalesce` is true.
  lanes bigint[] := array(
    select l.id
    from {schema}.lane l
    join {schema}.subscription s on s.id = l.subscription_id
    where l.held is not null
      and l.held_reason not in ('', '[erased]')
      and s.name <> 'webhook.delivery'
      and ({schema}.is_selected(w, l.tenant, null, l.key, null, null)
        or coalesce(l.tenant = w ->> 'tenant', true)
          and l.held_job_id is not null
          and (select true from {schema}.job j where j.id = l.held_job_id) is null
          and (select true from {schema}.job_history h where h.id = l.held_job_id limit 1)
            is null));

  -- The subscriptions, of this tenant or of none, whose filter's error belongs to no stored job.
  subscriptions integer[] := array(
    select s.id
    from {schema}.subscription s
    where s.filter_error is not null
      and coalesce(s.tenant = w ->> 'tenant', true)
      and (
        select true from {schema}.job_discarded h
        where h.subscription_id = s.id and h.last_error = s.filter_error
        limit 1) is null);
begin
  counts := jsonb_build_object('other_rows', cardinality(lanes) + cardinality(subscriptions));
  if not (w -> 'dry_run')::boolean then
    update {schema}.lane l set held_reason = '[erased]', version = l.version + 1
      where l.id = any(lanes) and l.held is not null;
    update {schema}.subscription s set filter_error = null, filter_error_at = null
      where s.id = any(subscriptions);
  end if;
end
$$;

-- The step `orphans`: deletes the attempts whose job has expired, because nothing says whose they
-- were.
create or replace function {schema}.erase_orphans(after bigint, out last bigint)
  language plpgsql as $$
begin
  -- The chunk ends at the 2,000th attempt. If fewer are left, `last` is null.
  select a.job_id into last from {schema}.job_attempt a where a.job_id > after
    order by a.job_id offset 1999 limit 1;

  delete from {schema}.job_attempt a
    where a.job_id > after and a.job_id <= coalesce(last, 9223372036854775807)
      and (select true from {schema}.job j where j.id = a.job_id) is null
      and (select true from {schema}.job_history h where h.id = a.job_id limit 1) is null;
end
$$;

-- The step `schedules`: deletes the selected schedules.
create or replace function {schema}.erase_schedules(w jsonb, after bigint,
  out last bigint, out counts jsonb) language plpgsql as $$
declare
  ids bigint[];
begin
  select case count(*) when 2000 then max(c.id) end,
      array_agg(c.id)
        filter (where {schema}.is_selected(w, c.tenant, null, c.key, c.arguments, null))
    into last, ids
    from (select * from {schema}.schedule c where c.id > after order by c.id limit 2000) c;

  counts := jsonb_build_object('other_rows', cardinality(ids));
  if not (w -> 'dry_run')::boolean then
    delete from {schema}.schedule c where c.id = any(ids);
  end if;
end
$$;
