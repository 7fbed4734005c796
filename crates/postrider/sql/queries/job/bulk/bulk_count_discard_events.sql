-- Counts the selected discarded jobs whose discard event has been recorded. It reads the newest
-- jobs of the subscriptions that have such an event.
--
-- `job_selection` declares the parameters. Indexes: job_discarded_of_subscription,
-- a_step_is_stored_once.
--
-- Always one row.
with scanned as materialized (
  select h.*
  from {schema}.subscription u
  cross join lateral (
    select h.id, h.subscription_id, h.tenant, h.last_error, h.created_at, h.state::text as shown
    from {schema}.job_discarded h
    -- Compares with a range, so that only job_discarded_of_subscription has this order.
    where h.subscription_id between u.id and u.id
      and h.state = 'discarded'
      and h.id > :after_id
      and h.id <= :up_to_id
    order by h.subscription_id desc, h.id desc
    limit :jobs_max) h
  where u.discard_event is not null and (:subscription is null or u.name = :subscription)
  limit :jobs_max
)

select
  count((select x.discard_event_id from {schema}.job_step x where x.job_id = l.id and x.name = ''))
    as jobs,
  (select count(*) from scanned) = :jobs_max as is_cut
from scanned l
where {job_selection(job => l)}
