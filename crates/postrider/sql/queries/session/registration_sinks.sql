-- Records which sink subscriptions of limited queues a session serves, so that `queues_share` gives it
-- turns for their jobs alone. Custom sinks register in every queue, because few processes have them.
-- $1 session, $2 the subscriptions whose sinks it has open, $3 queues.
-- Indexes: a_session_registers_once, subscription_pkey. No row.
with closed as (
  delete from {schema}.registration r using {schema}.subscription s
  where r.session_id = $1 and r.subscription_id <> all($2) and s.id = r.subscription_id
    and coalesce(nullif(s.sink, 'webhook'), s.custom_sink, s.sink) not in ('handler', 'webhook', 'pull')
)
insert into {schema}.registration (session_id, subscription_id, globs)
select $1, s.id, '{}' from {schema}.subscription s
where s.id = any($2) and (s.queue = any($3) or s.custom_sink is not null)
  and exists (select from {schema}.session o where o.id = $1 and o.ended_at is null)
on conflict do nothing
