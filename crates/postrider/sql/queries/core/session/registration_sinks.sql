-- Registers the subscriptions to sinks that a session serves, and removes those that it has closed.
--
-- One to a built-in sink is registered only if its queue is limited, so that `queues_share` can see
-- whether the session has work there. One to a custom sink is always registered, because few
-- processes have that sink.
--
-- Parameters:
--   :session           uuid
--   :subscription_ids  integer[]  those whose sinks the session has open
--   :queues            text[]     the limited queues
--
-- Indexes: a_session_registers_once, subscription_pkey. No row.
with closed as (
  delete from {schema}.registration r
  using {schema}.subscription s
  where r.session_id = :session
    and r.subscription_id <> all(:subscription_ids)
    -- A registration with globs belongs to the app that declares the subscription.
    and r.globs = '{}'
    and s.id = r.subscription_id
    -- The sink's real name: a custom sink has 'webhook' in `sink`, and its name in `custom_sink`.
    and coalesce(nullif(s.sink, 'webhook'), s.custom_sink, s.sink) not in (
      'handler', 'webhook', 'pull')
)

insert into {schema}.registration (session_id, subscription_id, globs)
select :session, s.id, '{}'
from {schema}.subscription s
where s.id = any(:subscription_ids)
  and (s.queue = any(:queues) or s.custom_sink is not null)
  and exists (select from {schema}.session o where o.id = :session and o.ended_at is null)
on conflict do nothing
