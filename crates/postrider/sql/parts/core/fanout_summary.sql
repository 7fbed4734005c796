-- The result of a fan-out. It ends the part `fan_out`, and reads the CTEs of that part and of
-- `read_events`. The result is short, because it is sent while the fan-out holds its locks.
--
-- Some columns exist only for their effects, which saves a round trip: `notified` notifies the
-- other processes, and each `check_` column raises an error that rolls the fan-out back.
--
-- Takes:
--   {chosen}    the events that were to be read
--   {taken}     those that were fanned out, as rows with `seq`
--   {deferred}  the seqs of those that wait for an earlier event of their key, a bigint[]
--
-- Gives a query of one row:
--   events           the number of events that were fanned out
--   last_seq         the last of the chosen events
--   deferred         the number of events that wait
--   jobs             the number of new jobs, without those whose filter has failed
--   has_special      whether a subscription of these types filters, coalesces or has lanes
--   has_batched      whether one has batches
--   has_webhooks     whether one is the fan-out to webhook endpoints
--   filter_errors    an object from the id of a subscription to its filter's error
--   has_started_all  whether all jobs went to the caller's streams, so that nobody needs to claim
select fanned.events,
  (select seqs[cardinality(seqs)] from chosen_list) as last_seq,
  cardinality({deferred})::bigint as deferred,
  created.jobs,
  features.*,
  created.filter_errors,
  (streamed.started = created.deliveries) is true as has_started_all,

  -- The payload says whether all jobs have started, as `has_started_all` does. Nothing is sent once
  -- the notification queue is half full, because a full one fails the commit.
  case when fanned.events > 0 and pg_notification_queue_usage() < 0.5 then
    pg_notify(
      {channel}, case when streamed.started = created.deliveries then 'started' else 'fanned' end)
  end as notified,

  -- A setting lets writers record undeclared types, which have no routes yet. The error's hint
  -- lists them, and the relay declares them and tries again.
  (select {schema}.refuse(
     'PR008', 'type', 'types must be declared first', to_json(array_agg(undeclared.type))::text)
   from (
     select t.type
     from types t
     where not exists (select from {schema}.event_type declared where declared.type = t.type)
     limit 100) undeclared
   having count(*) > 0) as check_types,

  -- The statement `routing_share` sets `postrider.routing` when it takes the lock.
  case when current_setting('postrider.routing', true) is distinct from 'shared' then
    {schema}.refuse('PR006', 'routing', 'a fan-out ran without the routing lock')
  end as check_lock,

  -- Raises an error if an event's row is missing, so that its owed row is not lost too.
  case when (select count(*) from events) < (select count(*) from {chosen}) then
    {schema}.refuse('PR006', 'event',
      'an owed event has no row in event: its partition was dropped or its row deleted by hand')
  end as check_events
from
  (select count(*) as events from {taken} taken) fanned,

  -- `deliveries` includes the jobs whose filter has failed. `select_events` gives the error's text
  -- for ten subscriptions at most, and an empty text for the others.
  (select sum(cardinality(ids)) as deliveries,
     coalesce(sum(cardinality(ids)) filter (where filter_error is null), 0) as jobs,
     jsonb_object_agg(subscription_id, filter_error)
       filter (where filter_error <> '') as filter_errors
   from lists
   where leaders is null) created,

  (select sum(jobs) filter (where has_started) as started from batched) streamed,

  (select bool_or(selects or lane_by is not null) is true as has_special,
     bool_or(batch_max is not null) is true as has_batched,
     bool_or(is_for_endpoints) is true as has_webhooks
   from candidates) features
