-- Redelivers a range of matching events to an endpoint, and marks their discarded deliveries as
-- replaced. The caller holds the routing lock in share mode, because retention assumes that no
-- unfinished job appears for an old event while it runs.
--
-- Parameters:
--   :endpoint_id     bigint
--   :since           timestamptz  only events recorded at or after this time
--   :after           bigint       only events with a higher seq
--   :scan_max        bigint       the maximum number of events to scan
--   :which           text         'missing' (no pending or completed delivery), 'discarded'
--                                 (missing, with a discarded delivery) or 'all'
--   :dry_run         boolean      whether only to count
--   :first_delay_us  bigint       the delay of the first delivery
--   :interval_us     bigint       the time between deliveries
--   :only_seq        bigint       a single event, or null
--
-- Indexes: event_is_one, an_event_is_fanned_out_once, job_history_of_endpoint, job_of_endpoint.
-- Always one row:
--
--   looked_at, last_seq  the number of events scanned, and the last of them
--   meant                the number of events to send
--   unverified           those of them whose completed delivery, if they had one, may have expired
--   before_creation      those that are older than the endpoint and have no delivery on record
--   replaced             nothing: it only calls `replace_deliveries`
with
-- The endpoint's lane, and what it subscribes to. `id` is that of the subscription that has all
-- deliveries. A range of events gets the lowest priority, so that live deliveries go first.
stage as materialized (
  select d.id, n.tenant, n.subject_patterns, n.filter, n.created_at,
    case when :only_seq is null then 4 else d.priority end as priority,
    {schema}.lane_of(d.id, d.lane_by, n.tenant, n.id::text, is_batched => false) as lane_id,
    array(
      select m.type
      from {schema}.endpoint_glob g
      join {schema}.endpoint_type m on m.glob = g.glob
      join {schema}.event_type t on t.type = m.type and t.exposure = 'external'
      where g.endpoint_id = n.id
    ) as types
  from {schema}.endpoint n, {schema}.subscription d
  where n.id = :endpoint_id
    and n.disabled_at is null
    and d.name = 'webhook.delivery'
    and d.deleted_at is null
),

-- The bounds of the events that this chunk covers.
scanned as materialized (
  select count(*) as events, min(e.seq) as first_seq, max(e.seq) as last_seq,
    min(e.occurred_at) as since,
    max(e.occurred_at) + interval '1 microsecond' as until
  from (
    select e.seq, e.occurred_at
    from {schema}.event e
    where e.seq > :after
      and e.occurred_at >= :since
      and (:only_seq is null or e.seq = :only_seq)
    order by e.seq limit :scan_max
  ) e
),

-- The events in these bounds that match the endpoint and are to be sent again.
wanted as materialized (
  select e.seq, e.occurred_at, target.id, target.priority, target.tenant, target.lane_id,
    row_number() over (order by e.seq) - 1 as jobs_before,
    :which <> 'all'
      and greatest(e.fanned_out_at, past.ended_at)
        < {now} - (select t.completed_retention from {schema}.setting t) as is_unverified,
    e.occurred_at < target.created_at and past.ended_at is null as is_before_creation,
    past.discarded_ids
  from stage target
  cross join scanned bounds
  cross join lateral (
    select *
    from {schema}.past_events(
      bounds.first_seq - 1, bounds.last_seq, bounds.since, bounds.until,
      target.types, target.tenant, target.filter
    ) p
    where target.subject_patterns is null or p.subject like any (target.subject_patterns)
    offset 0
  ) e
  -- The event's finished deliveries to this endpoint. `is_delivered` is null if there is none, or
  -- if all were replaced.
  cross join lateral (
    -- A replaced delivery does not count, because it stays in the history longer than a completed
    -- replacement. The event would then be sent again for 'discarded'.
    select bool_or(h.state = 'completed')
        filter (where h.ended_because is distinct from 'replaced') as is_delivered,
      max(h.finished_at) as ended_at,
      array_agg(h.id) filter (where h.state = 'discarded') as discarded_ids
    from {schema}.job_history h
    where h.key = :endpoint_id::text
      and h.event_seq = e.seq
      and h.subscription_id = target.id
  ) past
  where e.verdict is null
    and (
      :which = 'all'
      -- No delivery has completed, and none is unfinished. If `is_delivered` is null, the event is
      -- sent for 'missing', but not for 'discarded'.
      or not coalesce(past.is_delivered, :which = 'discarded')
        and (
          select true
          from {schema}.job j
          where j.lane_id = target.lane_id
            and j.event_seq = e.seq
            and j.key = :endpoint_id::text
          order by j.event_seq, j.id limit 1
        ) is null
    )
),

-- One wake-up, for the first of the jobs, is enough for the endpoint's lane.
{add_jobs(
  source => wanted w where not :dry_run,
  subscription_id => w.id,
  origin => 'redeliver',
  priority => w.priority,
  tenant => w.tenant,
  created_at => {now},
  due_at => {now} + (:first_delay_us + w.jobs_before * :interval_us) * interval '1 microsecond',
  event_seq => w.seq,
  event_occurred_at => w.occurred_at,
  key => :endpoint_id::text,
  lane_id => w.lane_id,
  wake_at => min(j.due_at) over ())}

select bounds.events as looked_at, bounds.last_seq,
  (select count(*) from wanted) as meant,
  (select count(*) from wanted where is_unverified) as unverified,
  (select count(*) from wanted where is_before_creation) as before_creation,
  (
    select {schema}.replace_deliveries(array_agg(discarded.id))
    from wanted w, unnest(w.discarded_ids) discarded(id)
    where not :dry_run
    -- Skips the call if there is nothing to replace.
    having count(*) > 0
  ) as replaced
from scanned bounds
