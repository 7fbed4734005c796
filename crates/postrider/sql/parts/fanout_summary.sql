-- The result of a fan-out, short so that sending it cannot prolong locks. Reading it also runs the
-- checks that roll a fan-out back, and notifies the other processes, which saves a round trip.
--
-- Takes:
--   {taken}                        the events that were fanned out, as rows with `seq`
--   {deferred}                     the same for those that wait for an earlier event of their key
--   {events}                       the CTEs of the part `read_events`
--   {types}
--   {candidates}
--   {jobs}                         the number of new jobs
--   {filter_errors} = null::jsonb  an object from the id of a subscription to its filter's error
--
-- Gives a query of one row.
select t.events, greatest(t.last_seq, d.last_seq) as last_seq, d.deferred,
  {jobs} as jobs,
  exists (select from {candidates} c where c.is_special) as has_special,
  exists (select from {candidates} c where c.is_batched) as has_batched,
  exists (select from {candidates} c where c.is_for_endpoints) as has_webhooks,
  {filter_errors} as filter_errors,

  -- Stays silent once the notification queue is half full, because a full one fails the commit.
  case when t.events > 0 and pg_notification_queue_usage() < 0.5 then
    pg_notify({channel}, 'fanned')
  end as notified,

  -- A setting lets writers record undeclared types, which have no routes yet. The error's hint
  -- lists them, and the relay declares them and tries again.
  (select {schema}.refuse(
     'PR008', 'type', 'types must be declared first', to_json(array_agg(u.type))::text)
   from (
     select n.type from {types} n
     where not exists (select from {schema}.event_type k where k.type = n.type)
     limit 100) u
   having count(*) > 0) as check_types,

  case when current_setting('postrider.routing', true) is distinct from 'shared' then
    {schema}.refuse('PR006', 'routing', 'a fan-out ran without the routing lock')
  end as check_lock,

  -- Raises an error if an event's row is missing, so that its owed row is not lost too.
  case when (select count(*) from {events}) < t.events then
    {schema}.refuse('PR006', 'event',
      'an owed event has no row in event: its partition was dropped or its row deleted by hand')
  end as check_events
from (select count(*) as events, max(seq) as last_seq from {taken} taken) t,
  (select count(*) as deferred, max(seq) as last_seq from {deferred} deferred) d
