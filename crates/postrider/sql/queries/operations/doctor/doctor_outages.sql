-- Lists the subscriptions whose sink is unreachable, with the error and a lower bound on the
-- outage's duration. A job has `unreached_since` while its attempts do not reach the sink.
--
-- It reads only the pending jobs that are due last. A failed attempt puts its job off, so those are
-- the ones that were tried most recently.
--
-- Parameters:
--   :limit         bigint
--   :subscription  text    one subscription's name, or null for all
--
-- Index: job_next, at most 100 entries per sink subscription and priority.
select s.name,
  coalesce(nullif(s.sink, 'webhook'), s.custom_sink, s.sink) as sink,
  (array_agg(j.last_error order by j.unreached_since))[1] as error,
  (extract(epoch from {now} - min(j.unreached_since)) * 1000)::bigint as lasts_ms
from {schema}.subscription s
cross join generate_series(1, 4) p(priority)
cross join lateral (
  select j.unreached_since, j.last_error
  from {schema}.job j
  where j.subscription_id = s.id
    and j.priority = p.priority
    and j.state = 'pending'
    -- The scan goes back only an hour, because further back it could pass the index entries of
    -- countless finished jobs, which an old snapshot keeps from vacuum. It has no lower bound once
    -- the outage has an alert, whose cause is `failing_endpoint` for a sink too.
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
where s.deleted_at is null
  and (:subscription is null or s.name = :subscription)
  and {has_sink(subscription => s)}
  and j.unreached_since is not null
group by s.id
order by min(j.unreached_since) limit :limit
