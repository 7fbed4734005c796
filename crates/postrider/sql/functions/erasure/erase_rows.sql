-- The steps of an erasure that go through events and jobs; `erase.sql` runs them in order.
--
-- The selection `w` has `delete`, `dry_run`, `last_seq`, and optionally `subject` and `payload`. It
-- has `tenant` unless it searches all tenants. A step reads 2,000 rows above the id `after`. It
-- returns the `last` id read (null at the end), its `counts`, and what it `waits_for` if the same
-- rows must be read again.

-- Returns the mark on the steps that link an erased job to its children. It is the same whether
-- the erasure clears or deletes, so that any check of the selection finds those children.
create or replace function {schema}.link_mark(w jsonb) returns text language sql immutable as $$
  select jsonb_hash_extended(w - '{dry_run,last_seq,delete}'::text[], 0)::text
$$;

-- Returns the value of the header `postrider-erased`. When deleting, it is specific to the
-- selection, so that another erasure cannot delete an event before its jobs.
create or replace function {schema}.erasure_mark(w jsonb) returns text language sql immutable as $$
  select case when (w -> 'delete')::boolean
    then 'deleting ' || jsonb_hash_extended(w - '{dry_run,last_seq}'::text[], 0)::text
      else 'true' end
$$;

-- Returns whether the selection covers an event or an enqueued job. An event that was selected by
-- its payload is afterwards recognized by the header that replaced it, and the discard or cancel
-- event of a selected job by its mark. The planner inlines this.
create or replace function {schema}.is_selected(
  w jsonb, tenant text, subject text, key text, data jsonb, headers jsonb) returns boolean
  language sql immutable as $$
  select (tenant = w ->> 'tenant' or not w ? 'tenant')
    and (not w ?| '{subject,payload}' or w ->> 'subject' in (subject, key)
    or w ? 'payload' and (data @> (w -> 'payload')
      or headers ->> 'postrider-erased' = {schema}.erasure_mark(w))
    or headers ? 'postrider-erased-with'
      and headers ->> 'postrider-erased-with' = {schema}.link_mark(w))
$$;

-- Returns whether an event is too new for an erasure. A discard or cancel event never is, because it
-- copies an older payload. Once cleared, it has only the last header.
create or replace function {schema}.is_too_new(w jsonb, seq bigint, headers jsonb) returns boolean
  language sql immutable as $$
  select seq > (w -> 'last_seq')::bigint
    and (headers ?| '{postrider-discarded-job,postrider-cancelled-job,postrider-erased}') is not true
$$;

-- Returns the selected jobs of `job` or `job_history` among the next 2,000. Deleting a tenant also
-- selects the jobs that send its alerts. A finished job whose event has expired could be anybody's
-- in its tenant, so it is selected if it has a result. A generic plan would lock the partitions of
-- tables that the call does not read.
--
-- The descendants of a selected job are selected too, because they get its data. An ancestor that
-- this erasure has cleared or deleted already is recognized by the mark on its step, and one that
-- has expired or given its children up by the hashes in their group.
create or replace function {schema}.selected_jobs(w jsonb, source text, after bigint,
  out last bigint, out ids bigint[]) language plpgsql set plan_cache_mode = force_custom_plan as $$
declare
  needs_no_event boolean := not w ?| '{subject,payload}';
  deleted_names text[] := {schema}.former_subscriptions(w);
begin
  with recursive unfinished as (
    {job_chunk(
      table => job,
      table_name => 'job',
      columns => j.subscription_id, j.key, j.arguments, false as has_result,
      after_id => after,
      jobs_max => 2000)}
  ), finished as (
    {job_chunk(
      table => job_history,
      table_name => 'job_history',
      columns => j.subscription_id, j.key, j.arguments,
        {reason_of(job => j)} is distinct from 'moved'
          and (j.output is not null or j.last_error <> '[erased]' or j.attempt > 1
            or (select true from {schema}.job_step s where s.job_id = j.id limit 1)),
      after_id => after,
      jobs_max => 2000)}
  ), scanned as materialized (
    select * from unfinished where source = 'job'
    union all
    select * from finished where source = 'job_history'
  ), lineage as (
    select j.id, l.parent_id,
      case
        when (hashtextextended(w ->> 'subject', 0) = any(l.owner_hashes)) is not true
          then l.selection ->> 'erasure'
        -- The hash may be that of an event that is too new. Then the parent is there to tell.
        when exists (
          select from {schema}.event e
          where e.seq > (w ->> 'last_seq')::bigint and e.occurred_at <= l.began_at
            and w ->> 'subject' in (e.subject, e.key))
          then l.selection ->> 'erasure'
        else {schema}.link_mark(w)
      end as mark
    from scanned j, lateral ({step_of_child(child => j.id)}) l
    where j.event_seq is null and not needs_no_event and coalesce(j.tenant = w ->> 'tenant', true)
    union
    select k.parent_id, l.parent_id, l.selection ->> 'erasure'
    from lineage k, lateral ({step_of_child(child => k.parent_id)}) l
  ), ancestors as (
    -- An ancestor whose event has expired may be a stranger's, so it selects no children.
    select a.*, false as has_result
    from (select distinct k.parent_id as id from lineage k) p, lateral (
      select j.id, j.event_seq, j.event_occurred_at, j.tenant, j.subscription_id, j.key, j.arguments
      from {schema}.job j where j.id = p.id
      union all
      select j.id, j.event_seq, j.event_occurred_at, j.tenant, j.subscription_id, j.key, j.arguments
      from {schema}.job_history j where j.id = p.id
      limit 1) a
  ), chosen as materialized (
    select j.id, j.is_ancestor
    from (
      select id, event_seq, event_occurred_at, tenant, subscription_id, key, arguments, has_result,
        false as is_ancestor
      from scanned
      union all
      select *, true from ancestors) j
    where case
      when j.subscription_id in (select id from {schema}.subscription where name = 'webhook.alert')
        then needs_no_event and (w -> 'delete')::boolean
          and (j.arguments ->> 'about' = any(deleted_names)
            or j.arguments #>> '{details,tenant}' = w ->> 'tenant')
      when j.tenant <> w ->> 'tenant'
        or j.event_seq > (w -> 'last_seq')::bigint and {schema}.is_too_new(w, j.event_seq,
          (select e.headers from {schema}.event_at(j.event_seq, j.event_occurred_at) e))
        then false
      when needs_no_event or j.event_seq is null
        then {schema}.is_selected(w, j.tenant, null, j.key, j.arguments, null)
      else coalesce(
        (select {schema}.is_selected(w, e.tenant, e.subject, e.key, e.data, e.headers) is true
         from {schema}.event e
         where e.seq = j.event_seq and e.occurred_at = j.event_occurred_at),
        j.has_result)
    end
  ), descendants as (
    select k.id from lineage k
    where k.parent_id in (select c.id from chosen c where c.is_ancestor)
      or k.mark = {schema}.link_mark(w)
    union
    select k.id from descendants d join lineage k on k.parent_id = d.id
  )
  select (select max(id) from scanned having count(*) = 2000), array(
    select c.id from chosen c where not c.is_ancestor
    union
    (select d.id from descendants d intersect select j.id from scanned j))
  into last, ids;
end
$$;

-- Deletes the selected rows of adopted outbox tables that are not events yet.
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
    -- A row that is set aside meanwhile is inserted anew, so read again.
    if matches < cardinality(ids) then
      last := after;
    end if;
  end if;

  counts := jsonb_build_object('other_rows', matches);
end
$$;

-- Marks those of the events that await fan-out as skipped, and returns their number. Raises
-- `lock_not_available` if a relay has claimed one.
create or replace function {schema}.skip_erased(seqs bigint[]) returns bigint language plpgsql as $$
declare
  skipped_events bigint;
begin
  if not pg_try_advisory_xact_lock_shared({routing_key}) then
    raise lock_not_available;
  end if;

  perform from {schema}.owed o where o.seq = any(seqs) for update nowait;
  perform from {schema}.fanout_failure f where f.seq = any(seqs) for update nowait;
  with owed as (delete from {schema}.owed o where o.seq = any(seqs) returning o.seq, o.occurred_at),
    failed as (delete from {schema}.fanout_failure f where f.seq = any(seqs)
      returning f.seq, f.occurred_at)
  insert into {schema}.fanout
    (seq, occurred_at, fanned_out_at, routing_version, skipped, subscription_ids, job_ids)
  select g.seq, g.occurred_at, now(), r.version, true, '{}', '{}'
  from (table owed union table failed) g, {schema}.routing r
  on conflict do nothing;
  get diagnostics skipped_events = row_count;
  return skipped_events;
end
$$;

-- Skips the selected events that are owed, failing or poisoned.
create or replace function {schema}.erase_owed(w jsonb, after bigint,
  out last bigint, out counts jsonb) language plpgsql as $$
declare
  seqs bigint[];
begin
  with scanned as materialized (
    select * from (select o.seq, o.occurred_at from {schema}.owed o
      union all select f.seq, f.occurred_at from {schema}.fanout_failure f) u
    where u.seq > after order by u.seq limit 2000)
  select (select max(s.seq) from scanned s having count(*) = 2000), array(
    select s.seq from scanned s where (
      select {schema}.is_selected(w, e.tenant, e.subject, e.key, e.data, e.headers)
        and not {schema}.is_too_new(w, e.seq, e.headers)
      from {schema}.event e where e.seq = s.seq and e.occurred_at = s.occurred_at))
  into last, seqs;
  counts := jsonb_build_object('skipped_events', case when (w -> 'dry_run')::boolean or seqs = '{}'
    then cardinality(seqs) else {schema}.skip_erased(seqs) end);
end
$$;

-- Cancels the selected pending jobs, and asks the running ones to stop.
create or replace function {schema}.erase_unfinished(w jsonb, after bigint,
  out last bigint, out counts jsonb, out waits_for text) language plpgsql as $$
declare
  ids bigint[];
  held bigint[];
begin
  select * into last, ids from {schema}.selected_jobs(w, 'job', after);
  if (w -> 'dry_run')::boolean or ids = '{}' then
    counts := jsonb_build_object('jobs', cardinality(ids), 'cancelled_jobs', cardinality(ids));
    return;
  end if;

  perform {schema}.split_off(ids, null, false, false);
  held := array(
    select j.id from {schema}.job j where j.id = any(ids) and j.cancel_requested_at is null
    order by j.id for update skip locked);

  -- No cancel event may spread the payloads. The setting is for the jobs that end here, and the id
  -- of no event for those that end later.
  perform set_config('postrider.erasing', 'on', true);
  insert into {schema}.job_step as s
      (job_id, name, tenant, started_at, finished_at, check_at, cancel_event_id)
    select j.id, '', j.tenant, now(), now(), {schema}.next_step_check(now()), repeat('0', 32)::uuid
    from {schema}.job j
    where j.id = any(ids) and j.state = 'running'
      and (select u.cancel_event is not null from {schema}.subscription u where u.id = j.subscription_id)
    on conflict on constraint a_step_is_stored_once do update
      set cancel_event_id = excluded.cancel_event_id where s.cancel_event_id is null;

  update {schema}.job j set cancel_requested_at = now(), ended_because = 'erased'
    where j.id = any(held) and j.state = 'running';

  with gone as (
    delete from {schema}.job j where j.id = any(held) and j.state = 'pending' returning j.*
  ),
  {end_pending_jobs(
    jobs => gone,
    state => 'cancelled',
    at => now(),
    reason => 'erased',
    error => coalesce(j.last_error, 'cancelled by an erasure'))}
  select jsonb_build_object('cancelled_jobs', cardinality(held)) into counts;

  select format('job %s, which %s', j.id, case j.state
    when 'running' then 'is running and was asked to stop'
      else 'an open transaction holds' end)
    into waits_for from {schema}.job j
    where j.id = any(ids || array(select {schema}.unfinished_row_of(i) from unnest(ids) i
      where i <> all(held)))
    order by j.id limit 1;
  -- A job that has just ended may have created webhook deliveries, so read again.
  if not found and cardinality(held) < cardinality(ids) then
    last := after;
  end if;
end
$$;

-- Keeps maintenance from copying the events of these days until the transaction ends, because a
-- copy would bring their payloads back. Raises `lock_not_available` if it is copying now.
create or replace function {schema}.stop_copies(days date[]) returns void language plpgsql as $$
begin
  if not (
      select bool_and(
        pg_try_advisory_xact_lock_shared(hashtextextended({schema_literal} || l.name, 11)))
      from (select '.event_default' union all
        select format('.event_%s_kept', to_char(d, 'YYYYMMDD')) from unnest(days) d) l(name)) then
    raise lock_not_available;
  end if;
end
$$;

-- Names the tables with copies of events that maintenance has not attached yet.
create or replace function {schema}.event_copies() returns setof text language sql stable as $$
  select c.relname::text from pg_class c
  where c.relnamespace = {schema_literal}::regnamespace and c.relkind = 'r'
    and not c.relispartition and c.relname ~ '^event_[0-9]{8}'
$$;

-- Deletes the idempotency keys of events. `seqs` and `ids` describe the same events, in one order.
create or replace function {schema}.erase_record_keys(seqs bigint[], ids uuid[]) returns void
  language plpgsql as $$
declare
  scoped bigint[];
begin
  -- An adopted row's key may have another id than its event, as `adopt_ids.sql` explains. No index
  -- finds such a key, so the table is read only for events that are recent enough to have one.
  with deleted as (
    delete from {schema}.record_key k where k.id = any(ids) and k.seq = any(seqs) returning k.seq)
  select array_agg(e.seq) into scoped from unnest(seqs, ids) e(seq, id)
    where substr(e.id::text, 15, 1) = '8' and e.seq not in (select d.seq from deleted d)
      and e.seq >= (select min(oldest.seq) from (
        -- Other keys may have come with a tenant, and then have old times but new seqs.
        select k.seq from {schema}.record_key k where substr(k.id::text, 15, 1) = '8'
        order by k.occurred_at limit 1000) oldest);

  if scoped is not null then
    delete from {schema}.record_key k where k.seq in (select unnest(scoped));
  end if;
end
$$;

-- Clears the payloads of the selected events, or deletes the events if `deletes`. Does the same in
-- the copies that maintenance has not attached yet. An event that committed too late to be cleared
-- is not deleted, because it may have jobs; the check finds it.
create or replace function {schema}.erase_events(w jsonb, after bigint, deletes boolean,
  out last bigint, out counts jsonb) language plpgsql as $$
declare
  last_seq bigint := (select s.last_value from {schema}.event_seq s);
  mark jsonb := jsonb_build_object('postrider-erased', {schema}.erasure_mark(w));
  seqs bigint[];
  ids uuid[];
  days date[];
  target text;
begin
  select e.seq into last from {schema}.event e where e.seq > after and e.seq <= last_seq
    order by e.seq offset 1999 limit 1;
  select array_agg(e.seq), array_agg(e.id), array_agg(distinct e.occurred_at::date)
    into seqs, ids, days
    from {schema}.event e where e.seq > after and e.seq <= coalesce(last, last_seq)
      and {schema}.is_selected(w, e.tenant, e.subject, e.key, e.data, e.headers)
      and not {schema}.is_too_new(w, e.seq, e.headers)
      and (deletes = (e.headers -> 'postrider-erased' is not null)
        or deletes and (w -> 'dry_run')::boolean);

  counts := jsonb_build_object('events', case when deletes = (w -> 'delete')::boolean
    then cardinality(seqs) end);
  if (w -> 'dry_run')::boolean then
    return;
  end if;

  if seqs is not null then
    perform {schema}.stop_copies(days);
    delete from {schema}.listed_event x where x.seq = any(seqs) and x.subject_hash = any(array(
      select {schema}.subject_hash(e.tenant, e.type, e.subject) from {schema}.event e
      where e.seq = any(seqs)));
    -- Events that committed after the first step are still owed.
    counts := counts || jsonb_build_object('skipped_events', {schema}.skip_erased(seqs));
  end if;

  for target in
    select 'event' where seqs is not null union all select * from {schema}.event_copies()
  loop
    execute format(case when deletes then 'delete from %1$s.%2$I e
          where e.headers -> ''postrider-erased'' is not null and'
        else 'update %1$s.%2$I e set data = ''null'', body = null, content_type = null,
            headers = $4 || jsonb_strip_nulls(
              jsonb_build_object(''postrider-erased-with'', e.headers -> ''postrider-erased-with''))
          where e.headers -> ''postrider-erased'' is null and' end
        || ' e.seq > $2 and e.seq <= $3 and ($5 is null or e.seq = any($5)) and not %1$s.is_too_new($1, e.seq, e.headers)
          and %1$s.is_selected($1, e.tenant, e.subject, e.key, e.data, e.headers)',
            {schema_literal}, target)
      using w, after, coalesce(last, last_seq), mark, case target when 'event' then seqs end;
  end loop;

  if deletes and seqs is not null then
    delete from {schema}.fanout f where f.seq = any(seqs);
    perform {schema}.erase_record_keys(seqs, ids);
  end if;
end
$$;

-- Clears or deletes the selected finished jobs, their attempts and steps, and the copies of their
-- results. The reason `erased` keeps a job from being retried, as the error `[erased]` does for
-- version 0.3.0.
create or replace function {schema}.erase_finished(w jsonb, after bigint,
  out last bigint, out counts jsonb) language plpgsql as $$
declare
  deletes boolean := w -> 'delete';
  ids bigint[];
begin
  select * into last, ids from {schema}.selected_jobs(w, 'job_history', after);
  -- A job in a batch has nothing to clear.
  if not deletes then
    ids := array(select h.id from {schema}.job_history h where h.id = any(ids) and (
      h.output is not null or h.arguments <> 'null' or h.headers is not null
      or coalesce(h.last_error <> '[erased]', h.state <> 'completed')
      or h.id in (select s.job_id from {schema}.job_step s where s.job_id = any(ids))
      or h.id in (select a.job_id from {schema}.job_attempt a
        where a.job_id = any(ids) and (a.error <> '[erased]' or a.report is not null))));
  end if;

  counts := jsonb_build_object('jobs', cardinality(ids));
  if (w -> 'dry_run')::boolean or ids = '{}' then
    return;
  end if;

  update {schema}.subscription s set filter_error = null, filter_error_at = null
    where (s.id, s.filter_error) in (
      select h.subscription_id, h.last_error from {schema}.job_history h where h.id = any(ids));

  -- The steps that link later chunks to their parents stay until `erase_waits`, and as long as an
  -- interrupted erasure can be continued. A job whose event has expired may be a stranger's.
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
    -- A timer's key goes with its row. Without it, a repair would give that row another job.
    delete from {schema}.unique_key u where u.job_id = any(ids) and u.timer_time is null;
    delete from {schema}.job_history h where h.id = any(ids);
    delete from {schema}.job_attempt a where a.job_id = any(ids);
  else
    update {schema}.job_history h
      set output = null, headers = null, arguments = case when h.arguments is not null
        then 'null'::jsonb end,
        ended_because = case when h.state <> 'completed' then 'erased'::{schema}.end_reason end,
        is_output_erased = case when h.output <> 'null' then true else h.is_output_erased end,
        last_error = case when h.last_error is not null or h.state <> 'completed'
          then '[erased]' end
      where h.id = any(ids);
    update {schema}.job_attempt a
      set report = null, error = case when a.error is not null then '[erased]' end
      where a.job_id = any(ids);
  end if;

  perform {schema}.clear_child_results(ids);
  delete from {schema}.endpoint_fanout f where f.job_id = any(ids);
  update {schema}.periodic p set last_error = null where p.last_job_id = any(ids);

  -- A key that was held for one of these jobs continues with its next job.
  update {schema}.lane l
    set held = null, held_reason = null, held_until = null, held_at = null, held_job_id = null,
      next_due_at = now(), version = l.version + 1,
      tenant = case when num_nonnulls(l.running_max, l.rate_jobs) > 0 then l.tenant end,
      key = case when num_nonnulls(l.running_max, l.rate_jobs) > 0 then l.key end
    where l.held is not null and l.held_job_id = any(ids);
end
$$;

-- Clears the texts that outlive the job or event which says whose they are: why a key is held, and
-- the last error of a filter. The key stays held.
create or replace function {schema}.erase_copies(w jsonb, out last bigint, out counts jsonb)
  language plpgsql as $$
declare
  lanes bigint[] := array(
    select l.id from {schema}.lane l join {schema}.subscription s on s.id = l.subscription_id
    where l.held is not null and l.held_reason not in ('', '[erased]')
      and s.name <> 'webhook.delivery'
      and ({schema}.is_selected(w, l.tenant, null, l.key, null, null)
        or coalesce(l.tenant = w ->> 'tenant', true) and l.held_job_id is not null
          and (select true from {schema}.job j where j.id = l.held_job_id) is null
          and (select true from {schema}.job_history h
            where h.id = l.held_job_id limit 1) is null));
  subscriptions integer[] := array(
    select s.id from {schema}.subscription s
    where s.filter_error is not null and coalesce(s.tenant = w ->> 'tenant', true) and (
      select true from {schema}.job_discarded h
      where h.subscription_id = s.id and h.last_error = s.filter_error limit 1) is null);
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

-- Deletes the attempts whose job has expired, because nothing says whose they were.
create or replace function {schema}.erase_orphans(after bigint, out last bigint)
  language plpgsql as $$
begin
  select a.job_id into last from {schema}.job_attempt a where a.job_id > after
    order by a.job_id offset 1999 limit 1;
  delete from {schema}.job_attempt a
    where a.job_id > after and a.job_id <= coalesce(last, 9223372036854775807)
      and (select true from {schema}.job j where j.id = a.job_id) is null
      and (select true from {schema}.job_history h where h.id = a.job_id limit 1) is null;
end
$$;

-- Deletes the schedules that an erasure selects, as `erase_rows.sql` describes for its steps.
create or replace function {schema}.erase_schedules(w jsonb, after bigint,
  out last bigint, out counts jsonb) language plpgsql as $$
declare
  ids bigint[];
begin
  select case count(*) when 2000 then max(c.id) end,
      array_agg(c.id) filter (where {schema}.is_selected(w, c.tenant, null, c.key, c.arguments, null))
    into last, ids
    from (select * from {schema}.schedule c where c.id > after order by c.id limit 2000) c;

  counts := jsonb_build_object('other_rows', cardinality(ids));
  if not (w -> 'dry_run')::boolean then
    delete from {schema}.schedule c where c.id = any(ids);
  end if;
end
$$;
