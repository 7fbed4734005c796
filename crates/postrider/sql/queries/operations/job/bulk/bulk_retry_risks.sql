-- Counts what an operator should know before a bulk retry. `left_out` counts the selected jobs that
-- the retry does not take, as the part `is_left_out` decides. Of the others, it counts:
--
--   discard_events, cancel_events  those whose end has been recorded as an event
--   left_children                  the children whose result no parent will take any more
--   out_of_order                   those whose key's later jobs have not waited for them
--   expired, superseded            those that expired, and those that were replaced or obsolete
--   risky_children                 their children, as the part of that name describes
--   cancelled, scheduled           if no state is selected: the jobs in these states, because the
--                                  operator may not expect a retry to take them
--
-- It reads only the newest jobs. `is_partial` says that it has reached `:jobs_max`. `is_cut` says
-- that an unread job may have a discard or cancel event, a parent, or a key with order.
--
-- `job_selection` declares the parameters. Indexes: job_discarded_of_subscription, the primary keys
-- of job and job_discarded, a_step_is_stored_once, and those of `step_of_child`.
--
-- Always one row.
with children as (
  -- Whether any job is a child, which is a group member with a `place`. If none is, the checks
  -- that concern children are skipped.
  select exists (select from {schema}.group_member m where m.place is not null) as exist
),

-- The newest discarded jobs of the subscriptions where a retry can be risky: those with a discard
-- event or with order, and all job kinds if any children exist.
discarded as materialized (
  select h.*
  from {schema}.subscription u
  cross join lateral (
    select h.id, h.subscription_id, h.tenant, h.state, h.ended_because, h.last_error, h.created_at
    from {schema}.job_discarded h
    -- Uses `between` instead of `=`, so that only job_discarded_of_subscription has this order.
    where h.subscription_id between u.id and u.id
      and h.state = 'discarded'
      and h.id > :after_id
      and h.id <= :up_to_id
    order by h.subscription_id desc, h.id desc
    limit :jobs_max) h
  where (u.discard_event is not null
      or u.lane_on_failure is not null
      or (u.source = 'enqueue' and (select exist from children)))
    and (:subscription is null or u.name = :subscription)
    and (:states is null or 'discarded' = any(:states))
  limit :jobs_max
),

-- The newest discarded and cancelled jobs of any subscription. No index has only the cancelled
-- ones.
ended as materialized (
  select h.id, h.subscription_id, h.tenant, h.state, h.ended_because, h.last_error, h.created_at
  from {schema}.job_discarded h
  where :states is null or :states && '{discarded,cancelled}'
  order by h.id desc
  limit :jobs_max
),

-- The newest unfinished jobs, which matter only if no state is selected.
unfinished as materialized (
  select j.id, j.subscription_id, j.tenant, j.last_error, j.created_at, j.due_at,
    {shown_state(job => j)} as shown
  from {schema}.job j
  where :states is null
  order by j.id desc
  limit :jobs_max
),

-- The finished jobs that were read, and that the operator has selected.
selected as materialized (
  select l.*, {is_left_out(job => l, error => :error)} as is_left_out
  from (
    select seen.*, seen.state::text as shown
    from (select * from discarded union select * from ended) seen) l
  where {job_selection(job => l)}
    and {reason_of(job => l)} not in ('erased', 'moved')
)

select
  -- The ids of these events are in the job's row of `job_step` that has no name.
  count((select x.discard_event_id from {schema}.job_step x where x.job_id = l.id and x.name = ''))
    as discard_events,
  count((select x.cancel_event_id from {schema}.job_step x where x.job_id = l.id and x.name = ''))
    as cancel_events,
  count(*) filter (where (select exist from children) and {has_parent_moved_on(job => l.id)})
    as left_children,
  {end_risks(job => l)},
  {risky_children(
    parents => (select id from selected where not is_left_out and (select exist from children)))}
    as risky_children,
  (select count(*) from selected where is_left_out) as left_out,
  count(*) filter (where :states is null and l.state = 'cancelled') as cancelled,
  (
    select count(*) from unfinished u
    where u.shown = 'scheduled' and not {is_suspended(job => u)} and {job_selection(job => u)}
  ) as scheduled,
  :jobs_max in ((select count(*) from ended), (select count(*) from unfinished)) as is_partial,
  (select count(*) from discarded) = :jobs_max
    -- Unread cancelled jobs matter only if they are selected, and if their retry can be risky.
    or ((select count(*) from ended) = :jobs_max
      and (:states is null or 'cancelled' = any(:states))
      and ((select exist from children) or exists (
        select
        from {schema}.subscription u
        where u.cancel_event is not null
          or (u.lane_on_failure is not null
            and (:subscription is null or u.name = :subscription)))))
    as is_cut
from selected l
where not l.is_left_out
