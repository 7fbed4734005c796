-- Runs the second stage of the webhook fan-out. In the first, the ordinary fan-out has given each
-- event one job of the subscription `webhook.fanout`. This statement completes those jobs, and
-- creates a job of `webhook.delivery` for each matching endpoint. Safe to run in several processes
-- at once.
--
-- Parameters:
--   :events_max     bigint
--   :endpoints_max  bigint         per event; with more, the job stays and continues next time
--   :scan_from      timestamptz[]  for each priority, the due time at which the scan starts
--
-- Indexes: job_next from the scan's start, which skips the entries of finished jobs;
-- an_endpoint_has_a_glob_once, one range per matching glob; endpoint_pkey.
-- Always one row:
--   events                      the number of fan-out jobs that were locked
--   deliveries                  the number of pending deliveries that were created
--   has_more                    whether an event has more endpoints than `:endpoints_max`
--   head_priority, head_due_at  those of the first locked job, or null if there is none
--   completed                   the subscription of each completed fan-out job
--
-- Frequent: keeps its plan behind a pooler.
with moment as materialized (
  select {now} as at
),

-- The subscriptions of both stages. Empty while the fan-out is paused.
stage as materialized (
  select f.id as fanout_id, d.id as delivery_id, d.lane_by
  from {schema}.subscription f, {schema}.subscription d
  where f.name = 'webhook.fanout'
    and f.sink = 'webhook'
    and f.deleted_at is null
    and f.paused_at is null
    and d.name = 'webhook.delivery'
    and d.deleted_at is null
),

-- Locks due fan-out jobs, one priority after the other, until there are enough.
taken as materialized (
  select j.*
  from generate_series(1, 4) p(priority)
  cross join lateral (
    select j.id, j.ctid as address, j.event_seq, j.event_occurred_at, j.priority, j.origin,
      j.created_at, j.due_at
    from {schema}.job j
    where j.subscription_id = (select fanout_id from stage)
      and j.priority = p.priority
      and j.state = 'pending'
      and j.due_at >= :scan_from[p.priority]
      and j.due_at <= (select at from moment)
    order by j.due_at, j.id limit :events_max
    for no key update skip locked
  ) j
  limit :events_max
),

-- Skips a job that changed after this statement's snapshot, which does not see the row version at
-- `address`. The job's progress would be read from that snapshot, so the deliveries that another
-- process has just created would be repeated.
picked as materialized (
  select t.*
  from taken t
  cross join lateral (select j.id from {schema}.job j where j.ctid = t.address limit 1) j
),

-- Each job's event, and as `after_id` the last endpoint that an earlier execution has served, or 0.
with_event as materialized (
  select p.*, e.tenant, e.type, e.subject,
    coalesce(x.after_endpoint_id, 0) as after_id,
    case when pg_column_size(e.data) > 65536 then e.data end as large_data
  from picked p
  left join {schema}.endpoint_fanout x on x.job_id = p.id
  cross join {schema}.event_at(p.event_seq, p.event_occurred_at) e
),

-- The next matching endpoints of each event. One row beyond the limit shows that more remain.
found as materialized (
  select f.id as stage_job_id, f.event_seq, f.event_occurred_at, f.priority, f.origin, f.tenant,
    n.id as endpoint_id, n.filter,
    row_number() over (partition by f.id order by n.id) as nth
  from with_event f
  cross join lateral (
    select distinct on (n.id) n.id, n.filter
    from {schema}.endpoint_type t
    cross join lateral (
      select n.id, n.filter
      from {schema}.endpoint_glob g
      join {schema}.endpoint n on n.id = g.endpoint_id
      where g.tenant = f.tenant
        and g.glob = t.glob
        and g.endpoint_id > f.after_id
        and n.disabled_at is null
        and (n.subject_patterns is null or f.subject like any (n.subject_patterns))
      order by g.endpoint_id limit :endpoints_max + 1
    ) n
    where t.type = f.type
    order by n.id limit :endpoints_max + 1
  ) n
),

-- Cuts a large payload down to what the filters name, because each filter gets a copy of the data.
reduced as materialized (
  select f.id as stage_job_id,
    {schema}.data_for_filters(
      f.large_data,
      array(select w.filter from found w where w.stage_job_id = f.id and w.filter is not null)
    ) as data
  from with_event f
  where f.large_data is not null
),

-- Applies each endpoint's filter. `failure` is null for a match, 'no' for a mismatch, and otherwise
-- the filter's error.
wanted as materialized (
  select w.*,
    nextval('{schema_in_literal}.job_id_seq') as job_id,
    case
      when w.filter is not null
        then (
          select {filter_verdict(
            filter => w.filter,
            event => e,
            data => case
              when pg_column_size(e.data) <= 65536 then e.data
              else (select r.data from reduced r where r.stage_job_id = w.stage_job_id)
            end)}
          from {schema}.event_at(w.event_seq, w.event_occurred_at) e
        )
    end as failure
  from found w
  where w.nth <= :endpoints_max
),

-- The deliveries whose filter matched or raised an error, with their lanes. Each endpoint has a
-- lane, whose key is its id. The `false` tells `lane_of` that the jobs are not batched.
delivery as materialized (
  select w.*,
    {schema}.lane_of(s.delivery_id, s.lane_by, w.tenant, w.endpoint_id::text, false) as lane_id
  from wanted w
  cross join stage s
  where w.failure is distinct from 'no'
),

-- Gives the CTE `added`.
{add_jobs(
  source => delivery d where d.failure is null,
  id => d.job_id,
  subscription_id => (select delivery_id from stage),
  origin => d.origin,
  priority => d.priority,
  tenant => d.tenant,
  created_at => (select at from moment),
  event_seq => d.event_seq,
  event_occurred_at => d.event_occurred_at,
  key => d.endpoint_id::text,
  lane_id => d.lane_id)},

failed_filters as (
  {discard_filter_errors(
    source => delivery d where d.failure is not null,
    id => d.job_id,
    subscription_id => (select delivery_id from stage),
    origin => d.origin,
    priority => d.priority,
    tenant => d.tenant,
    event_seq => d.event_seq,
    event_occurred_at => d.event_occurred_at,
    key => d.endpoint_id::text,
    at => (select at from moment),
    error => d.failure)}
),

-- The fan-out jobs with more endpoints to serve, and the last endpoint served.
cut as materialized (
  select w.stage_job_id, max(w.endpoint_id) filter (where w.nth <= :endpoints_max) as after_id
  from found w
  group by w.stage_job_id
  having max(w.nth) > :endpoints_max
),

-- Saves the progress of these jobs.
progress_saved as (
  insert into {schema}.endpoint_fanout as x (job_id, after_endpoint_id)
  select c.stage_job_id, c.after_id
  from cut c
  on conflict (job_id) do update
  set after_endpoint_id = excluded.after_endpoint_id
),

-- Gives these jobs a new row version, so that `picked` of a concurrent statement skips them.
moved_on as (
  update {schema}.job j
  set last_error = null
  where j.id = any(array(select stage_job_id from cut))
),

-- Deletes the saved progress of the jobs that are complete.
progress_deleted as (
  delete from {schema}.endpoint_fanout x
  where x.job_id = any(array(select f.id from with_event f where f.after_id > 0))
    and x.job_id not in (select stage_job_id from cut)
),

-- `gone` and `kept` move the fan-out jobs that are complete to the history.
gone as (
  delete from {schema}.job j
  where j.id = any(
    array(select p.id from picked p where p.id not in (select stage_job_id from cut))
  )
  returning j.*
),

kept as (
  {end_jobs(
    jobs => gone,
    state => 'completed',
    at => (select at from moment),
    error => null,
    started_at => (select at from moment),
    attempt => 1,
    attempts_before => null)}
)

select (select count(*) from taken) as events,
  (select count(*) from added) as deliveries,
  exists (select from cut) as has_more,
  h.priority as head_priority, h.due_at as head_due_at,
  array(select g.subscription_id from gone g) as completed
from moment
left join (select t.priority, t.due_at from taken t order by t.priority, t.due_at limit 1) h on true
