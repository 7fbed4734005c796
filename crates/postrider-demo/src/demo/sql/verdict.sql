-- The verdict: what the shop committed (`journal`, `customer_order`) against the events, their
-- fan-out, their jobs, and what the handlers wrote. Rows are compared; no counter of the engine is
-- read. Scans everything once or twice: it is called at the end.
with j as materialized (
  select * from postrider_demo_shop.journal
), job as materialized (
  -- One row per job, also for the jobs of a batch.
  select unnest(coalesce((batch).ids, array[id])) as id,
    unnest(coalesce((batch).seqs, array[event_seq])) as event_seq,
    subscription_id, key, 'unfinished' as state, origin, null::uuid as session_id
  from postrider_demo.job
  union all
  select unnest(coalesce((batch).ids, array[id])), unnest(coalesce((batch).seqs, array[event_seq])),
    subscription_id, key, state::text, origin, session_id
  from postrider_demo.job_history
), subscription as (
  select id, name from postrider_demo.subscription where deleted_at is null
), row_change as materialized (
  -- Events from the watched table, one per order change.
  select e.seq, e.id as event_id, (e.data #>> '{key,id}')::bigint as order_id,
    (e.data #>> '{new,revision}')::integer as revision
  from postrider_demo.event e where e.type = 'order.row.changed'
), killed as (
  select k.session_id, unnest(k.job_ids) as job_id from postrider_demo_shop.kill k
),
-- Committed, but never handled by one of its subscribers.
lost_events as (
  select count(*) as n from j
  left join postrider_demo.event e on e.id = j.event_id
  left join postrider_demo.fanout f on f.seq = e.seq
  left join (select distinct event_id from postrider_demo_shop.audit where ok) a
    on a.event_id = j.event_id
  left join (select distinct event_id from postrider_demo_shop.ledger) l on l.event_id = j.event_id
  where e.id is null or f.seq is null or a.event_id is null
    or j.type = 'order.paid' and l.event_id is null
    or not f.subscription_ids @> array(
      select s.id from subscription s
      where s.name = 'audit' or s.name = 'billing.ledger' and j.type = 'order.paid')
), lost_changes as (
  select count(*) as n from j
  left join row_change r on r.order_id = j.order_id and r.revision = j.revision
  left join postrider_demo.fanout f on f.seq = r.seq
  where f.seq is null or not f.subscription_ids @> array(
    select s.id from subscription s where s.name = 'search.index')
),
-- Committed, but missing from the broker, if there is one.
lost_on_the_way as (
  select count(*) as n from j
  where exists (select from subscription s where s.name = 'broker')
    and not exists (select from postrider_demo_shop.arrived a where a.event_id = j.event_id)
),
-- The coalescing subscriber may skip steps of an order, never the last one.
stale_rows as (
  select count(*) as n from postrider_demo_shop.customer_order o
  left join postrider_demo_shop.search_row s on s.order_id = o.id
  where (s.status, s.amount_cents, s.revision) is distinct from (o.status, o.amount_cents, o.revision)
),
-- Present, although no committed transaction recorded it.
phantom_events as (
  select count(*) as n from postrider_demo.event e
  where not exists (select from j where j.event_id = e.id) and e.type <> 'order.row.changed'
), phantom_changes as (
  select count(*) as n from row_change r
  where not exists (select from j where j.order_id = r.order_id and j.revision = r.revision)
), phantom_effects as (
  select count(*) as n from (
    select event_id from postrider_demo_shop.audit
    union select event_id from postrider_demo_shop.ledger
    union select event_id from postrider_demo_shop.arrived) effect
  where not exists (select from j where j.event_id = effect.event_id)
), phantom_rows as (
  select count(*) as n from postrider_demo_shop.search_row s
  where not exists (select from j where j.order_id = s.order_id)
),
-- Duplicate deliveries of an event to a subscription or endpoint. Detected in the jobs, in the
-- fan-out records, and in the audit log, where two jobs would each log a first attempt.
job_twins as (
  select coalesce(sum(n - 1), 0)::bigint as n from (
    select count(*) as n from job where origin = 'fanout'
    group by event_seq, subscription_id, key) g
), fanout_twins as (
  select count(*) - count(distinct seq) as n from postrider_demo.fanout
), recorded_twins as (
  select count(*) as n from postrider_demo.fanout f
  where cardinality(f.subscription_ids) <> (select count(distinct id) from unnest(f.subscription_ids) id)
),
-- A run uses no attempt if its process lost the lease ('released'), or if it failed while the
-- database was unreachable ('snoozed'). Its audit row shares the attempt number with the next run,
-- and is not a duplicate job.
uncounted as (
  select e.id as event_id, t.attempt, count(*) as n
  from postrider_demo.job_attempt t
  join job on job.id = t.job_id
  join subscription s on s.id = job.subscription_id and s.name = 'audit'
  join postrider_demo.event e on e.seq = job.event_seq
  where t.outcome in ('released', 'snoozed') group by e.id, t.attempt
), audit_twins as (
  select coalesce(sum(greatest(g.n - 1 - coalesce(r.n, 0), 0)), 0)::bigint as n from (
    select event_id, attempt, count(*) as n from postrider_demo_shop.audit group by event_id, attempt) g
  left join uncounted r on r.event_id = g.event_id and r.attempt = g.attempt
),
-- The ledger must hold exactly one row per paid order, with the right amount.
ledger_mismatch as (
  select count(*) as n from (
    select order_id, sum(amount_cents) as amount from j where type = 'order.paid' group by order_id) paid
  full join (
    select order_id, count(*) as entries, sum(amount_cents) as amount
    from postrider_demo_shop.ledger group by order_id) booked using (order_id)
  where booked.entries is distinct from 1 or booked.amount is distinct from paid.amount
),
-- A process reserves once, and then packs for its own payment or releases. It must not miss a payment
-- that another subscriber had handled before the timeout.
paid_in_time as (
  select e.id from postrider_demo.job_step w
  join postrider_demo.event e on e.type = w.type and e.subject = w.subject
  join postrider_demo.job_history h on h.event_seq = e.seq and h.finished_at < w.due_at
), process_mismatch as (
  select count(*) as n from (
    select order_id, min(event_id::text) filter (where type = 'order.paid') as payment,
      bool_or(event_id in (select id from paid_in_time)) as was_in_time
    from j where order_id % 10 = 1 group by order_id) o
  full join (
    select order_id, array_agg(step order by step) as steps, min(event_id::text) as payment
    from postrider_demo_shop.stock_move group by order_id) m using (order_id)
  where (m.steps = '{pack,reserve}' and m.payment = o.payment
    or m.steps = '{release,reserve}' and not o.was_in_time) is not true
),
-- Each partner must accept every event of the orders it follows (row changes included), receive no
-- others, and verify every signature. A webhook interrupted by a kill may arrive twice with the
-- same id.
due as (
  select e.description as partner, t.event_id
  from (select order_id, event_id from j union all select order_id, event_id from row_change) t
  join postrider_demo.endpoint e on 'order:' || t.order_id = any (e.subjects)
), webhook_mismatch as (
  select (select count(*) from (
      select * from due except select partner, event_id from postrider_demo_shop.webhook where taken) missing)
    + (select count(*) from (
      select partner, event_id from postrider_demo_shop.webhook except select * from due) foreign_ones)
    + (select count(*) from postrider_demo_shop.webhook where not genuine) as n
)
select (select count(*) from j) as recorded,
  (select count(*) from postrider_demo_shop.abandoned) as rolled_back,
  -- Each order change produces two events.
  (select count(*) / 2 from postrider_demo.fanout where not skipped) as fanned_out,
  (select count(*) from job where origin = 'fanout') as jobs,
  (select count(*) from job where state = 'completed') as handled,
  (select count(*) from postrider_demo_shop.kill) as kills,
  (select count(*) from killed) as running_at_kill,
  (select count(*) from killed k where exists (
    select from job where job.id = k.job_id and job.state = 'completed'
      and job.session_id <> k.session_id)) as rescued,
  lost_events.n + lost_changes.n + lost_on_the_way.n + stale_rows.n as lost,
  job_twins.n + fanout_twins.n + recorded_twins.n + audit_twins.n as duplicate_fanouts,
  phantom_events.n + phantom_changes.n + phantom_effects.n + phantom_rows.n as phantom,
  ledger_mismatch.n as ledger_mismatch,
  (select n from process_mismatch) as process_mismatch,
  (select count(*) from postrider_demo_shop.stock_move where step <> 'reserve') as processes,
  (select count(*) from postrider_demo_shop.stock_move where step = 'pack') as processes_paid,
  webhook_mismatch.n as webhook_mismatch,
  (select count(*) from postrider_demo_shop.webhook where taken) as webhooks,
  (select count(*) from postrider_demo_shop.webhook where not taken) as webhooks_refused,
  (select count(*) from postrider_demo_shop.audit where not ok) as retries,
  (select count(distinct xact::text) from j where late) as late_commits,
  (select count(distinct event_id) from postrider_demo_shop.arrived) as at_broker,
  (select count(*) - count(distinct event_id) from postrider_demo_shop.arrived) as again_at_broker,
  (select extract(epoch from coalesce(finished_at, clock_timestamp()) - started_at)::float8
   from postrider_demo_shop.run) as seconds
from lost_events, lost_changes, lost_on_the_way, stale_rows, phantom_events, phantom_changes, phantom_effects, phantom_rows, job_twins, fanout_twins,
  recorded_twins, audit_twins, ledger_mismatch, webhook_mismatch
