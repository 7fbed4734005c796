-- Triggers for the events on which a subscription's filter has raised an error.
--
-- If the subscription keeps order with the failure policy `block` or `park`, such an event is
-- *unjudged*: it must neither be delivered nor be overtaken. So its job waits in its key's lane
-- with a due time that never comes, until an operator retries or skips it. The key's earlier jobs
-- still run.

-- Marks a lane as blocked once an unjudged job is its next. This is a trigger on `lane`, which
-- fires when `next_due_at` is set to the due time of unjudged jobs. As a trigger, it also applies
-- to the claims of an older engine.
create or replace function {schema}.block_lane_of_unjudged() returns trigger
  language plpgsql security definer set search_path = pg_catalog, pg_temp
  set enable_seqscan = off set enable_sort = off set jit = off as $$
declare
  next_job {schema}.job;
begin
  select * into next_job
  from {schema}.job j
  where j.lane_id = new.id and j.place is not null and j.state = 'pending'
  order by j.place, j.id
  limit 1;

  if next_job.due_at = {unjudged_due_at} and next_job.last_error is not null then
    new.held := 'blocked';
    new.held_reason := next_job.last_error;
    new.held_job_id := next_job.id;
    new.held_at := now();
    new.tenant := next_job.tenant;
    new.key := coalesce(
      (select e.key from {schema}.event_at(next_job.event_seq, next_job.event_occurred_at) e), '');
  end if;
  return new;
end
$$;

-- Cleans up when a subscription stops keeping order; a trigger on `subscription`. Its unjudged jobs
-- are discarded, like any whose filter fails from now on.
--
-- It also releases blocked and parked keys:
--
-- - all of them, if the subscription no longer has a lane for each key;
-- - otherwise only those that a discarded job had held. An operator can still release the others.
create or replace function {schema}.follow_end_of_order() returns trigger
  language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
declare
  discarded bigint[];
begin
  with gone as (
    delete from {schema}.job j
    where j.subscription_id = new.id and j.state = 'pending' and j.due_at = {unjudged_due_at}
      and j.last_error is not null
    returning j.*
  ),

  {end_pending_jobs(
    jobs => gone,
    state => 'discarded',
    at => now(),
    reason => 'failed',
    error => j.last_error)}

  select array_agg(g.id) into discarded from gone g;

  -- Releases the keys. The lanes are locked by id, as settles lock them, to avoid a deadlock.
  update {schema}.lane l
    set (held, held_reason, held_job_id, held_at, held_until) = (null, null, null, null, null),
      next_due_at = now(), version = l.version + 1
  where l.id = any(array(
    select l.id from {schema}.lane l
    where l.subscription_id = new.id and l.held in ('blocked', 'parked')
      and (new.lane_by is distinct from 'key' or l.held_job_id in (select unnest(discarded)))
    order by l.id
    for no key update));
  return null;
end
$$;
