-- Tells which loops of an engine have work, so that the idle ones need not each look for it.
--
-- Parameters:
--   :subscriptions    integer[]  those that the process has handlers for
--   :sinks            text[]     the sinks that it delivers to
--   :watermark        bigint     if its relay is idle, the seq above which events may be owed; null
--                                to look for no owed event
--   :ended_within_us  bigint     how far back to look for ended sessions that still have jobs, or
--                                null to look for nothing that concerns the rescue
--
-- Parameters are read through subqueries, which hide their values, so that this is planned once.
--
-- Indexes: those of the part `due_work`; session_live; lease_of_session.
--
-- Always one row:
--   conditions         the kinds of work that are due, such as 'due_job'; see the part `due_work`
--   newest_seq         the newest seq that was drawn, or 0 if the sequence is unused
--   has_awaited_types  whether the waits of steps name any event type
--   is_read_only       whether the transaction is read-only, as on a standby
--   settings           a fingerprint of the settings that workers keep in memory
--   entries_before     with `entries_after`, tells how many index entries the poll has read
--   has_leader         whether some relay is the *leader*, the one that writers wake
-- Frequent: keeps its plan behind a pooler.
with {due_work(
  sinks => (select :sinks)::text[],
  is_registered => s.id = any((select :subscriptions)::integer[]),
  relays => true,
  watermark => select :watermark,
  with_others => false)},

-- The conditions on which the rescue has work.
rescue(condition) as (
  select 'late_session'
  where (select min(s.expires_at) from {schema}.session s where s.ended_at is null) <= now()
    or exists ({abandoned_lease(ended_within_us => (select :ended_within_us))})

  union all

  -- A backend has been unable to send its result for 30 seconds. `silent_end` decides whether it
  -- is one of Postrider's, and whether it blocks anybody.
  select 'silent_client'
  where exists (
    select from pg_stat_get_activity(null) a
    where a.wait_event = 'ClientWrite'
      and a.query_start < now() - interval '30 seconds'
      and a.datid = (select d.oid from pg_database d where d.datname = current_database()))
),

-- The indexes that the poll scans without a bound, where an old snapshot keeps deleted rows.
unbounded(indexes) as (
  select array[
    '{schema_in_literal}.job_next', '{schema_in_literal}.lane_turn',
    '{schema_in_literal}.lane_call_due', '{schema_in_literal}.fanout_failure_due',
    '{schema_in_literal}.fanout_failure_behind', '{schema_in_literal}.periodic_due',
    '{schema_in_literal}.replay_unfinished', '{schema_in_literal}.session_live',
    '{schema_in_literal}.schedule_due', '{schema_in_literal}.job_to_expire',
    '{schema_in_literal}.lease_of_session']::regclass[]
)

select
  -- The engine paces its polls by the number of index entries that they read. The backend's count
  -- includes earlier statements, so it is read before and after the scans. Columns are computed in
  -- their order.
  (select sum(pg_stat_get_xact_tuples_returned(i))::bigint from unbounded u, unnest(u.indexes) i)
    as entries_before,

  array(
    select w.condition from due_work w where w.at <= {now}
    union all
    select r.condition from rescue r where (select :ended_within_us) is not null
    union all
    select 'unnoted_job'
    where {has_unnoted_periodic_job}
    union all
    select 'backlog_limit' where exists (select from {schema}.backlog_limit)
  ) as conditions,

  (select last_value - (not is_called)::integer from {schema}.event_seq) as newest_seq,
  {has_awaited_types} as has_awaited_types,
  current_setting('transaction_read_only')::boolean as is_read_only,

  -- A fingerprint, which changes with anything that a worker keeps in memory: sinks, lanes, the
  -- limits of queues, and the owners of streams.
  concat(
    (select r.version from {schema}.routing r),
    array(
      select (s.id, s.lanes_change_up_to)
      from {schema}.subscription s
      where s.lane_by is not null
      order by s.id),
    array(
      select q.name
      from {schema}.queue q
      where q.running_max is not null or q.paused_at is not null
      order by q.name),
    array(
      select (t.subscription_id, t.session_id, t.rank, {is_clear(stream => t)})
      from {schema}.stream t
      where {has_owner(stream => t)}
      order by t.subscription_id)) as settings,

  (select sum(pg_stat_get_xact_tuples_returned(i))::bigint from unbounded u, unnest(u.indexes) i)
    as entries_after,

  -- The leader holds this lock exclusively. The test comes last, because no relay can become the
  -- leader from here until the statement ends.
  not pg_try_advisory_xact_lock_shared({duty_key}) as has_leader
