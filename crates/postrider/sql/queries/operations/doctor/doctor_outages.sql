-- Lists the subscriptions whose sink is unreachable, with the error and a lower bound on the
-- outage's duration. A job has `unreached_since` while its attempts do not reach the sink.
--
-- Of the pending jobs, it reads only those that are due last. A failed attempt puts its job off, so
-- those are the ones that were tried most recently. It also reads running jobs, or an outage would
-- seem to end whenever all its jobs are being tried again.
--
-- Parameters:
--   :limit         bigint
--   :subscription  text    one subscription's name, or null for all
--
-- Indexes: job_next, at most 100 entries per sink subscription and priority; job_pkey.
with {lease_running(ids_max => 1000)},

sinks as (
  select s.id, s.name, coalesce(nullif(s.sink, 'webhook'), s.custom_sink, s.sink) as sink
  from {schema}.subscription s
  where s.deleted_at is null
    and (:subscription is null or s.name = :subscription)
    and {has_sink(subscription => s)}
),

-- `lease_running` gives `running`, which lacks these two columns.
attempted as (
  select r.subscription_id, j.unreached_since, j.last_error
  from running r
  cross join lateral (
    select j.unreached_since, j.last_error from {schema}.job j where j.id = r.id limit 1) j
),

waiting as (
  select s.id as subscription_id, j.unreached_since, j.last_error
  from sinks s
  cross join generate_series(1, 4) p(priority)
  cross join lateral (
    select j.unreached_since, j.last_error
    from {schema}.job j
    where j.subscription_id = s.id
      and j.priority = p.priority
      and j.state = 'pending'
      -- The scan goes back only an hour, because further back it could pass the index entries of
      -- countless finished jobs, which an old snapshot keeps from vacuum. It has no lower bound
      -- once the outage has an alert, whose cause is `failing_endpoint` for a sink too.
      and j.due_at >= coalesce(
        (
          select '-infinity'::timestamptz
          from {schema}.alert a
          where a.cause = 'failing_endpoint' and a.about = s.name and a.cleared_at is null
        ),
        now() - interval '1 hour'
      )
    order by j.due_at desc, j.id desc limit 100
  ) j
)

select s.name, s.sink,
  (array_agg(j.last_error order by j.unreached_since))[1] as error,
  (extract(epoch from {now} - min(j.unreached_since)) * 1000)::bigint as lasts_ms
from (table waiting union all table attempted) j
join sinks s on s.id = j.subscription_id
where j.unreached_since is not null
group by s.name, s.sink
order by min(j.unreached_since) limit :limit
