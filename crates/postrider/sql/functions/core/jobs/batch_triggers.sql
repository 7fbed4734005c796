-- Triggers that keep batches correct. A batch is a row of `job` or `job_history` that stands for
-- several jobs, and has the id of the first; see `batches.sql`. One trigger acts when a statement
-- treats such a row as a single job, and another when a subscription starts or stops batching.

-- Splits a batch whose row was changed or deleted, because the statement meant only the first job.
-- The other jobs get new rows, in the state that they had. Does nothing if the transaction has
-- called `keep_batches_whole`.
create or replace function {schema}.split_changed_batch() returns trigger
  language plpgsql security definer set search_path = pg_catalog, pg_temp
  set enable_seqscan = off set jit = off as $$
declare
  changes_lanes boolean;
begin
  if current_setting('postrider.batches', true) = 'whole' then
    return null;
  end if;

  -- A completed batch is a row of `job_history`, where the trigger fires only for a delete. All of
  -- its jobs but the first are inserted again.
  if old.state = 'completed' then
    perform {schema}.restore_completed(old::{schema}.job_history, array[old.id], old.id);
    return null;
  end if;

  changes_lanes := tg_op = 'UPDATE'
    and (new.lane_id, new.place) is distinct from (old.lane_id, old.place);

  -- Splits the batch. The last argument is the size of the new rows, usually 1. But a pending batch
  -- that stays in its lane is split only into about 32 smaller ones, which are split again when
  -- they change in turn. One claim can change hundreds of batches, and a row for each of their jobs
  -- would be too many.
  perform {schema}.split_batch(old, (old.batch).ids,
    case when old.state = 'pending' and not changes_lanes then 1 + old.batch_size / 32 else 1 end);

  -- The first job has moved to another lane, so the others move too, each to that of its own key.
  if changes_lanes then
    with moved as (
      update {schema}.job j
      set place = case when new.place is not null then j.event_seq end,
        lane_id = (
          select {schema}.lane_of(s.id, s.lane_by, j.tenant,
            (select e.key::text from {schema}.event_at(j.event_seq, j.event_occurred_at) e))
          from {schema}.subscription s
          where s.id = j.subscription_id)
      where j.id = any((old.batch).ids[2:])
      returning j.subscription_id, j.lane_id
    )
    {wake_lanes(jobs => moved, due_at => old.due_at)};
  end if;

  return null;
end
$$;

-- Moves the holds of an ordered subscription's keys to the lanes that these keys have now. A job
-- that ran during a change of lanes may have left a hold on its former lane.
--
-- A hold of the kind 'paused' may be on the lane of a whole tenant, and must then stay there. So it
-- moves only from a lane that an older release gave to a key, which `id >> 32 = subscription`
-- recognizes.
create or replace function {schema}.move_holds(subscription integer) returns void
  language sql as $$
  with former as (
    delete from {schema}.lane l
    where l.subscription_id = subscription and l.held is not null
      and (l.held <> 'paused' or l.id >> 32 = subscription)
      and l.id <> {schema}.lane_of(subscription, 'key', l.tenant, l.key)
    returning l.*, {schema}.lane_of(subscription, 'key', l.tenant, l.key) as new_id
  )
  insert into {schema}.lane as l
    (id, subscription_id, held, held_reason, held_job_id, held_at, held_until, tenant, key)
  select distinct on (f.new_id) f.new_id, subscription, f.held, f.held_reason, f.held_job_id,
    f.held_at, f.held_until, f.tenant, f.key
  from former f
  on conflict (id) do update
  set (held, held_reason, held_job_id, held_at, held_until, tenant, key, version) = (
    excluded.held, excluded.held_reason, excluded.held_job_id, excluded.held_at,
    excluded.held_until, excluded.tenant, excluded.key, l.version + 1)
$$;

-- Begins, advances and ends a *change of lanes*; a trigger on `subscription`. When an ordered
-- subscription starts or stops batching, its jobs belong in other lanes. Those up to the id
-- `lanes_change_up_to` may still be in their former ones. Engines move them, lower that bound as
-- they go, and clear it at the end.
create or replace function {schema}.follow_batching() returns trigger
  language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
begin
  if (old.batch_max is null) <> (new.batch_max is null) and new.lane_on_failure is not null then
    -- An ordered subscription starts or stops batching, which begins a change.
    new.lanes_change_up_to := nextval('{schema_in_literal}.job_id_seq');
  elsif new.lanes_change_up_to < old.lanes_change_up_to then
    -- The change advances. The bound stays 1,000 higher, because the last row that has not moved
    -- may be a batch, whose other jobs have higher ids.
    new.lanes_change_up_to := least(old.lanes_change_up_to, new.lanes_change_up_to + 1000);
  elsif old.lanes_change_up_to is not null and new.lanes_change_up_to is null
      and new.lane_on_failure is not null then
    -- The change ends.
    perform {schema}.move_holds(old.id);
  end if;

  return new;
end
$$;
