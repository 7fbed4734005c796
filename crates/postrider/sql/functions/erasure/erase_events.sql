-- The steps of an erasure for events. Each call handles a chunk of rows above the id `after`, for
-- the selection `w`, which says whose data is erased. `erase_selection.sql` explains these
-- parameters and the results, and `erase.sql` the order of the steps.

-- Skips those of the events `seqs` that await fan-out: each gets a row in `fanout` without any job.
-- Returns their number. Raises `lock_not_available` if a relay has claimed one, or if the routing
-- lock is held exclusively. `erase` then has the chunk tried again.
create or replace function {schema}.skip_erased(seqs bigint[]) returns bigint language plpgsql as $$
declare
  skipped_events bigint;
begin
  -- Like any fan-out, this one shares the routing lock.
  if not pg_try_advisory_xact_lock_shared({routing_key}) then
    raise lock_not_available;
  end if;

  perform from {schema}.owed o where o.seq = any(seqs) for update nowait;
  perform from {schema}.fanout_failure f where f.seq = any(seqs) for update nowait;

  with owed as (
    delete from {schema}.owed o where o.seq = any(seqs) returning o.seq, o.occurred_at
  ),

  failed as (
    delete from {schema}.fanout_failure f where f.seq = any(seqs) returning f.seq, f.occurred_at
  )

  insert into {schema}.fanout
    (seq, occurred_at, fanned_out_at, routing_version, skipped, subscription_ids, job_ids)
  select g.seq, g.occurred_at, now(), r.version, true, '{}', '{}'
  from (table owed union table failed) g, {schema}.routing r
  on conflict do nothing;

  get diagnostics skipped_events = row_count;
  return skipped_events;
end
$$;

-- The step `skip`: skips the selected events that are owed, failing or poisoned.
create or replace function {schema}.erase_owed(w jsonb, after bigint,
  out last bigint, out counts jsonb) language plpgsql as $$
declare
  seqs bigint[];
begin
  with scanned as materialized (
    select *
    from (
      select o.seq, o.occurred_at from {schema}.owed o
      union all
      select f.seq, f.occurred_at from {schema}.fanout_failure f) u
    where u.seq > after
    order by u.seq limit 2000
  )

  select
    -- With fewer than 2,000 rows this is the last chunk, and `having` makes `last` null.
    (select max(s.seq) from scanned s having count(*) = 2000),
    array(
      select s.seq from scanned s
      where (
        select {schema}.is_selected(w, e.tenant, e.subject, e.key, e.data, e.headers)
          and not {schema}.is_too_new(w, e.seq, e.headers)
        from {schema}.event e
        where e.seq = s.seq and e.occurred_at = s.occurred_at))
  into last, seqs;

  counts := jsonb_build_object('skipped_events',
    case when (w -> 'dry_run')::boolean or seqs = '{}' then cardinality(seqs)
      else {schema}.skip_erased(seqs) end);
end
$$;

-- Keeps maintenance from copying the events of these days until the transaction ends. It copies
-- events into a table that later becomes their partition, which would bring back what the caller
-- erases. Raises `lock_not_available` if it is copying now.
create or replace function {schema}.stop_copies(days date[]) returns void language plpgsql as $$
begin
  -- Maintenance holds these locks exclusively, each named after the table that it copies or fills.
  if not (
      select bool_and(
        pg_try_advisory_xact_lock_shared(hashtextextended({schema_literal} || l.name, 11)))
      from (
        select '.event_default'
        union all
        select format('.event_%s_kept', to_char(d, 'YYYYMMDD')) from unnest(days) d
      ) l(name)) then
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
  scoped_seqs bigint[];
begin
  -- A key usually has its event's id, and is deleted by that. But the key of an adopted row may
  -- have another id, as `adopt_ids.sql` explains. Both ids are then UUIDs of version 8, which is
  -- the 15th character of their text.
  --
  -- `scoped_seqs` gets the events that may have such a key. Deleting by `seq` has no index to use,
  -- so events that are older than all such keys are left out.
  with deleted as (
    delete from {schema}.record_key k where k.id = any(ids) and k.seq = any(seqs) returning k.seq
  )

  select array_agg(e.seq) into scoped_seqs
    from unnest(seqs, ids) e(seq, id)
    where substr(e.id::text, 15, 1) = '8'
      and e.seq not in (select d.seq from deleted d)
      and e.seq >= (
        select min(oldest.seq)
        from (
          -- The lowest `seq` is taken from the 1,000 oldest keys, and not just from the oldest: a
          -- key that came with a moved tenant has an old time, but a new `seq`.
          select k.seq from {schema}.record_key k
          where substr(k.id::text, 15, 1) = '8'
          order by k.occurred_at limit 1000) oldest);

  if scoped_seqs is not null then
    delete from {schema}.record_key k where k.seq in (select unnest(scoped_seqs));
  end if;
end
$$;

-- The steps `clear` and `delete`: clears the payloads of the selected events, or deletes the events
-- if `deletes`. Does the same in the copies that maintenance has not attached yet.
--
-- A cleared event has the header `postrider-erased`, and only such an event is deleted. One that
-- committed too late to be cleared may have jobs. It is left for the dry run after the erasure to
-- find.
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
  -- The chunk ends at the 2,000th event. If fewer are left, `last` is null.
  select e.seq into last from {schema}.event e where e.seq > after and e.seq <= last_seq
    order by e.seq offset 1999 limit 1;

  select array_agg(e.seq), array_agg(e.id), array_agg(distinct e.occurred_at::date)
    into seqs, ids, days
    from {schema}.event e
    where e.seq > after and e.seq <= coalesce(last, last_seq)
      and {schema}.is_selected(w, e.tenant, e.subject, e.key, e.data, e.headers)
      and not {schema}.is_too_new(w, e.seq, e.headers)
      -- `clear` takes the events without the header, and `delete` those with it. A dry run has
      -- cleared none, so its `delete` takes all.
      and (deletes = (e.headers -> 'postrider-erased' is not null)
        or deletes and (w -> 'dry_run')::boolean);

  -- An erasure that deletes runs both `clear` and `delete`, and counts its events only in `delete`.
  counts := jsonb_build_object('events',
    case when deletes = (w -> 'delete')::boolean then cardinality(seqs) end);
  if (w -> 'dry_run')::boolean then
    return;
  end if;

  if seqs is not null then
    perform {schema}.stop_copies(days);

    -- Waits must no longer find these events.
    delete from {schema}.listed_event x
      where x.seq = any(seqs)
        and x.subject_hash = any(array(
          select {schema}.subject_hash(e.tenant, e.type, e.subject)
          from {schema}.event e
          where e.seq = any(seqs)));

    -- Events that committed after the step `skip` may still be owed.
    counts := counts || jsonb_build_object('skipped_events', {schema}.skip_erased(seqs));
  end if;

  -- Changes the table `event`, and each copy. Clearing replaces all headers by the mark, except
  -- `postrider-erased-with`, by which `is_selected` recognizes a discard or cancel event.
  --
  --   $1      the selection
  --   $2, $3  the bounds of the chunk
  --   $4      the mark
  --   $5      the `seqs` found above. It is null for a copy, which is searched even if `event` had
  --           no selected rows.
  for target in
    select 'event' where seqs is not null
    union all
    select * from {schema}.event_copies()
  loop
    execute format(
        case when deletes then 'delete from %1$s.%2$I e
          where e.headers -> ''postrider-erased'' is not null and'
        else 'update %1$s.%2$I e set data = ''null'', body = null, content_type = null,
            headers = $4 || jsonb_strip_nulls(jsonb_build_object(
              ''postrider-erased-with'', e.headers -> ''postrider-erased-with''))
          where e.headers -> ''postrider-erased'' is null and' end
        || ' e.seq > $2 and e.seq <= $3 and ($5 is null or e.seq = any($5))
          and not %1$s.is_too_new($1, e.seq, e.headers)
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
