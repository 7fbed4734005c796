-- Finds the subscriptions and kinds whose jobs some live process takes.
--
-- Gives the CTE `handled (id)`, and its helpers `live` and `registered`.
--
-- Indexes: session_live, a_session_registers_once.
live as materialized (
  select o.id, o.name, o.host, o.version, o.sinks, o.unopened_sinks
  from {schema}.session o
  where o.ended_at is null and o.expires_at >= now()
),

registered as materialized (
  select distinct s.id, s.name
  from live o
  join {schema}.registration r on r.session_id = o.id
  join {schema}.subscription s on s.id = r.subscription_id
),

handled as materialized (
  select s.id
  from {schema}.subscription s
  where s.deleted_at is null
    and case
      -- A process with a custom sink registers the subscription.
      when s.sink = 'webhook' and s.custom_sink is not null
        then s.id in (select r.id from registered r)
      -- A process that delivers webhooks also fans them out.
      when s.sink = 'webhook'
        then exists (select from registered r where r.name = 'webhook.delivery')
      -- Handlers and workers register. A pull without a worker does not, but its session is named
      -- after the subscription.
      when s.sink in ('handler', 'pull')
        then s.id in (select r.id from registered r)
          or 'pull ' || s.name in (select o.name from live o where o.version = 'pull')
      -- Built-in sinks do not register, because an engine lists them in its session.
      else exists (select from live o where {has_sink_open(session => o, subscription => s)})
    end
)
