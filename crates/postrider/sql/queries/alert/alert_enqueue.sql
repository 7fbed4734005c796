-- Enqueues a job for each raised or cleared alert not yet sent to the alert webhook, provided a
-- live process handles such jobs.
-- $1 job kind, $2 maximum alerts, $3 clock shift in microseconds, $4 database and $5 schema to name
-- in the message.
-- Reads only small tables. One row per job.
with kind as materialized (
  select s.id, s.priority from {schema}.subscription s
  where s.name = $1 and s.source = 'enqueue' and s.deleted_at is null and exists (
    select from {schema}.registration r join {schema}.session l on l.id = r.session_id
    where r.subscription_id = s.id and l.ended_at is null)
), unsent as materialized (
  select a.id, a.cause, a.about, a.details, a.raised_at, a.cleared_at,
    case when a.cleared_at is null then 'raised' else 'cleared' end as change
  from {schema}.alert a
  where exists (select from kind)
    and case when a.cleared_at is null then a.told is null else a.told = 'raised' end
  order by a.id limit $2 for no key update skip locked
), marked as (
  update {schema}.alert a set told = u.change from unsent u where a.id = u.id
)
insert into {schema}.job (due_at, created_at, subscription_id, origin, priority, tenant, key, arguments)
select now() + $3 * interval '1 microsecond', now() + $3 * interval '1 microsecond', k.id, 'enqueue',
  k.priority, '', u.id::text, jsonb_build_object('alert_id', u.id, 'change', u.change,
    'cause', u.cause, 'about', u.about, 'details', u.details, 'raised_at', u.raised_at,
    'cleared_at', u.cleared_at, 'database', $4, 'schema', $5)
from unsent u cross join kind k
returning id
