-- Reads the declarations of a fleet's main database, for fleet_join. The subscriptions of webhooks
-- are left out, because each database creates them when it needs them.
--
-- The tables are small. Always one row.
select jsonb_build_object(
  'types', array(select t from {schema}.event_type t),
  'subscriptions', array(
    select s
    from {schema}.subscription s
    where s.deleted_at is null
      and s.name not in ('webhook.alert', 'webhook.delivery', 'webhook.fanout')
    order by s.id
  ),
  'periodic', array(select p from {schema}.periodic p),
  'dropped', array(
    select d.name
    from {schema}.dropped_declarations() d
    where d.sort = 'periodic job' and d.is_paused
  ),
  'queues', array(select q from {schema}.queue q),
  'retention', array(select r from {schema}.retention_rule r),
  'setting', (select to_jsonb(s) from {schema}.setting s),
  'sources', (select coalesce(jsonb_object_agg(s.name, s.plan_file), '{}') from {schema}.source s),
  'applied', array(select a from {schema}.applied a)
) as declarations
