-- Enqueues a job for each raised or cleared alert that has not been sent to the alert webhook,
-- provided that a live process handles such jobs.
--
-- Parameters:
--   :kind      text    the name of the job kind
--   :limit     bigint  the maximum number of alerts
--   :database  text    the database to name in the message
--   :schema    text    the schema to name in the message
--
-- Reads only small tables. One row per job.
with
-- The job kind, if a live session has registered for it.
kind as materialized (
  select s.id, s.priority
  from {schema}.subscription s
  where s.name = :kind
    and s.source = 'enqueue'
    and s.deleted_at is null
    and exists (
      select from {schema}.registration r
      join {schema}.session l on l.id = r.session_id
      where r.subscription_id = s.id and l.ended_at is null
    )
),

-- The alerts whose latest change has not been sent. `told` is the last change that was sent, or
-- null. A clearing is sent only if the raising was.
unsent as materialized (
  select a.id, a.cause, a.about, a.details, a.raised_at, a.cleared_at,
    case when a.cleared_at is null then 'raised' else 'cleared' end as change
  from {schema}.alert a
  where exists (select from kind)
    and case when a.cleared_at is null then a.told is null else a.told = 'raised' end
  order by a.id limit :limit
  for no key update skip locked
),

marked as (
  update {schema}.alert a
  set told = u.change
  from unsent u
  where a.id = u.id
)

{insert_jobs(
  source => unsent u cross join kind k,
  subscription_id => k.id,
  origin => 'enqueue',
  priority => k.priority,
  tenant => '',
  created_at => {now},
  key => u.id::text,
  arguments => jsonb_build_object(
    'alert_id', u.id,
    'change', u.change,
    'cause', u.cause,
    'about', u.about,
    'details', u.details,
    'raised_at', u.raised_at,
    'cleared_at', u.cleared_at,
    'database', :database,
    'schema', :schema))}
returning id
