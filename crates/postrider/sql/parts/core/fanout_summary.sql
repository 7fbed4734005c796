-- The result of a fan-out, short so that sending it cannot prolong locks. Reading it also runs the
-- checks that roll a fan-out back, and notifies the other processes, which saves a round trip. It
-- ends the part `fan_out`, and reads the CTEs of that part and of `read_events`.
--
-- Takes:
--   {chosen}    the events that were to be read
--   {taken}     those that were fanned out, as rows with `seq`
--   {deferred}  the seqs of those that wait for an earlier event of their key, a bigint[]
--
-- Gives a query of one row. `filter_errors` is an object from the id of a subscription to its
-- filter's error.
select t.events, (select seqs[cardinality(seqs)] from chosen_list) as last_seq,
  cardinality({deferred})::bigint as deferred, d.jobs, c.*, d.filter_errors,
  (b.started = d.deliveries) is true as has_started_all,

  -- Stays silent once the notification queue is half full, because a full one fails the commit.
  case when t.events > 0 and pg_notification_queue_usage() < 0.5 then
    pg_notify({channel}, case when b.started = d.deliveries then 'started' else 'fanned' end)
  end as notified,

  -- A setting lets writers record undeclared types, which have no routes yet. The error's hint
  -- lists them, and the relay declares them and tries again.
  (select {schema}.refuse(
     'PR008', 'type', 'types must be declared first', to_json(array_agg(u.type))::text)
   from (
     select n.type from types n
     where not exists (select from {schema}.event_type k where k.type = n.type)
     limit 100) u
   having count(*) > 0) as check_types,

  case when current_setting('postrider.routing', true) is distinct from 'shared' then
    {schema}.refuse('PR006', 'routing', 'a fan-out ran without the routing lock')
  end as check_lock,

  -- Raises an error if an event's row is missing, so that its owed row is not lost too.
  case when (select count(*) from events) < (select count(*) from {chosen}) then
    {schema}.refuse('PR006', 'event',
      'an owed event has no row in event: its partition was dropped or its row deleted by hand')
  end as check_events
from (select count(*) as events from {taken} taken) t,
  (select sum(cardinality(ids)) as deliveries,
      coalesce(sum(cardinality(ids)) filter (where filter_error is null), 0) as jobs,
      jsonb_object_agg(subscription_id, filter_error)
        filter (where filter_error <> '') as filter_errors
    from lists
    where leaders is null) d,
  (select sum(jobs) filter (where has_started) as started from batched) b,
  (select bool_or(selects or lane_by is not null) is true as has_special,
      bool_or(batch_max is not null) is true as has_batched,
      bool_or(is_for_endpoints) is true as has_webhooks
    from candidates) c
