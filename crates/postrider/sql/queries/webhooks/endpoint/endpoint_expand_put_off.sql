-- Postpones the first due job of `webhook.fanout` by a minute after its expansion has failed, so
-- that it blocks no others.
--
-- Parameters:
--   :error  text
--
-- Index: job_next. No row: no such job.
update {schema}.job j
set due_at = now() + (:clock_shift + 60000000) * interval '1 microsecond', last_error = :error
where j.id = (
  select j.id
  from {schema}.job j
  where j.subscription_id = (
      select f.id
      from {schema}.subscription f
      where f.name = 'webhook.fanout' and f.deleted_at is null
    )
    and j.state = 'pending'
    and j.due_at <= {now}
  order by j.priority, j.due_at, j.id limit 1
  for no key update skip locked
)
returning j.id
