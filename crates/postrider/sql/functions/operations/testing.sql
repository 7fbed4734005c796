-- Helpers for the tests of applications. Those that change anything work only in a test database.

-- Public API: returns a JSON array of all events that the caller sees, oldest first.
create or replace function {schema}.recorded() returns jsonb
  language sql stable set search_path = pg_catalog, pg_temp as $$
  select coalesce(jsonb_agg({schema}.event_json(e) order by e.seq), '[]') from {schema}.event e
$$;

-- Public API: returns a JSON array of the application's jobs that the caller sees, finished or not,
-- oldest first.
create or replace function {schema}.enqueued() returns jsonb
  language sql stable set search_path = pg_catalog, pg_temp as $$
  select coalesce(
    jsonb_agg(
      jsonb_build_object(
        'id', j.id,
        'kind', s.name,
        'arguments', j.arguments,
        'tenant', j.tenant,
        'key', j.key,
        'state', j.state,
        'due_at', j.due_at,
        'output', j.output,
        'headers', coalesce(j.headers, '{}'),
        'expires_at', j.start_by)
      order by j.id),
    '[]')
  from (
    select u.id, u.subscription_id, u.arguments, u.tenant, u.key, u.state,
      u.due_at, null::jsonb as output, u.headers, u.start_by
    from {schema}.job u
    union all
    select h.id, h.subscription_id, h.arguments, h.tenant, h.key, h.state,
      null, h.output, h.headers, null
    from {schema}.job_history h) j
  join {schema}.subscription s on s.id = j.subscription_id
  where s.source = 'enqueue' and not {schema}.is_own(s.name)
$$;

-- Public API: fails unless this is a test database: one with the word `test` in its name, such as
-- `shop_test`, or one that the test kit has made.
create or replace function {schema}.require_test_database() returns void
  language plpgsql set search_path = pg_catalog, pg_temp as $$
begin
  if current_database() !~* '(^|[^a-z])test(s|ing)?([^a-z]|$)|^t_[0-9a-f]{16}$' then
    perform {schema}.refuse('PR002', 'database',
      format('%I is not a test database', current_database()),
      'Use a database with the word "test" in its name, such as shop_test.');
  end if;
end
$$;

-- Public API: lets time pass for waiting work, by moving its times back. Later delays thus count
-- from now, which a clock that runs ahead could not offer. Works only in a test database.
create or replace function {schema}.advance_time(span interval) returns void
  language plpgsql set search_path = pg_catalog, pg_temp as $$
begin
  perform {schema}.require_test_database();
  if span is null or span < interval '0' or span > interval '3650 days' then
    perform {schema}.refuse('PR002', 'span', 'span: must be between zero and ten years');
  end if;

  -- Jobs and lanes. An unjudged event is marked by a due time that is no real time, and must stay:
  -- for it, `nullif` gives null, and `coalesce` keeps the old value. The update is meant for all
  -- jobs of a batch, so `keep_batches_whole` keeps a trigger from splitting them.
  perform {schema}.keep_batches_whole(true);
  update {schema}.job
    set due_at = coalesce(nullif(due_at, {unjudged_due_at}) - span, due_at),
      created_at = created_at - span,
      start_by = start_by - span,
      -- A key that is derived from `created_at` is stored now, so that it does not change.
      idempotency_key = {schema}.job_idempotency_key(idempotency_key, origin, id, created_at);
  perform {schema}.keep_batches_whole(false);

  update {schema}.lane
    set next_due_at = coalesce(nullif(next_due_at, {unjudged_due_at}) - span, next_due_at),
      served_at = served_at - span,
      token_at = token_at - span,
      bucket_full_at = bucket_full_at - span,
      held_until = held_until - span;

  -- The deadlines of waits move back only as far as the present. With a deadline in the past, a
  -- wait would end without the events recorded since then that still await their fan-out.
  --
  -- The deadlines of one job that reach the present keep their order, a microsecond apart, because
  -- that order decides which step wins a race.
  update {schema}.job_step s
    set due_at = greatest(s.due_at - span, clock.at + ranked.place * interval '1 microsecond')
    from clock_timestamp() clock(at),
      (select job_id, name, rank() over (partition by job_id order by due_at) as place
       from {schema}.job_step
       where finished_at is null and kind is distinct from 'failure') ranked
    where (s.job_id, s.name) = (ranked.job_id, ranked.name);

  -- The backoff of failed steps.
  update {schema}.job_step
    set since = greatest(since - span, clock_timestamp())
    where kind = 'failure' and since > now();

  update {schema}.lane_call set due_at = due_at - span;

  -- A timer's key is left out. It remembers a time from the application's row, which does not move.
  update {schema}.unique_key
    set enqueued_at = enqueued_at - span, kept_until = kept_until - span
    where timer_time is null;

  update {schema}.fanout_failure set retry_at = retry_at - span;

  update {schema}.periodic set next_due_at = next_due_at - span;
  update {schema}.schedule
    set due_at = due_at - span,
      counts_from = counts_from - span,
      next_tick_at = next_tick_at - span,
      revision = revision + 1;

  -- A periodic job may now reach the time of an earlier tick again, which must not count as a
  -- repeat.
  delete from {schema}.periodic_tick;
end
$$;

-- Public API: deletes all events and jobs, and what remembers them. Declarations stay, except for
-- periodic jobs and schedules, whose next tick is part of the work. Works only in a test database.
create or replace function {schema}.clear_work() returns void
  language plpgsql set search_path = pg_catalog, pg_temp as $$
declare
  table_name text;
begin
  perform {schema}.require_test_database();

  perform {schema}.keep_batches_whole(true);
  foreach table_name in array array[
    'owed', 'fanout_failure', 'fanout', 'endpoint_fanout', 'replay_job', 'replay',
    'job', 'job_history', 'job_attempt', 'lease', 'lane_call', 'lane',
    'unique_key', 'record_key', 'request_key', 'inbox', 'periodic', 'alert', 'event',
    'job_step', 'wait_feed', 'wait_call', 'listed_event', 'job_group', 'group_member', 'group_call',
    'source_outcome', 'subscription_sample', 'schedule']
  loop
    execute format('delete from %s.%I', {schema_literal}, table_name);
  end loop;
  perform {schema}.keep_batches_whole(false);

  -- Forgets the snapshots of watches, but not those of timers. A timer would take a new snapshot at
  -- the next start, which would undo `advance_time`.
  delete from {schema}.watch_snapshot s
    using {schema}.watch w
    where w.id = s.watch_id and w.timer is null;
end
$$;
