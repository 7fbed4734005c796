-- Fan-out, sixth part, after `recorded`: the summary, kept short because it is sent under locks.
-- Undeclared types (which a setting permits) raise an error that lists some of them in its hint;
-- the caller declares them and retries. A missing event row raises too, so that its owed row is not
-- lost. Other processes are notified here to save a round trip, unless the notification queue is
-- half full.
answer as materialized (
  select t.events, greatest(t.last_seq, h.last_seq) as last_seq, h.held_back,
    (select jobs from made) as jobs,
    exists (select from interest i where i.is_special) as has_special,
    exists (select from interest i where i.batch_max is not null) as has_batched,
    (select jsonb_object_agg(f.subscription_id, left(f.last_error, 200)) from (
      select distinct on (subscription_id) * from failed_filters limit 10) f) as filter_errors,
    case when t.events > 0 and pg_notification_queue_usage() < 0.5
         then pg_notify({channel}, 'fanned') end as notified,
    (select {schema}.refuse('PR008', 'type', 'types must be declared first', to_json(array_agg(f.type))::text)
      from (
        select f.type from types f
        where not exists (select from {schema}.event_type t where t.type = f.type) limit 100) f
      having count(*) > 0) as declared,
    case when current_setting('postrider.routing', true) is distinct from 'shared' then {schema}.refuse(
      'PR006', 'routing', 'a fan-out ran without the routing lock') end as locked,
    case when (select count(*) from fact) < t.events then {schema}.refuse(
      'PR006', 'event', 'an owed event has no row in event: its partition was dropped or its row deleted by hand') end as whole
  from (select count(*) as events, max(seq) as last_seq from taken) t,
    (select count(*) as held_back, max(seq) as last_seq from held_back) h
)
