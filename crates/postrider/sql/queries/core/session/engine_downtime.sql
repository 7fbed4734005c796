-- Measures for how many microseconds no engine has been running since each of `:moments`. That is
-- derived from a scan of the sessions, which are few and kept for two weeks. Any earlier time
-- counts as downtime.
--
-- A single run counts as running for a further day. Otherwise, under a scheduler, the outage of a
-- receiver would never last long enough to fail a job or to disable an endpoint.
--
-- Parameters:
--   :moments  timestamptz[]
--
-- One row per moment.
with
-- The periods in which some engine was running, as one multirange.
ran as materialized (
  select range_agg(tstzrange(
    s.started_at,
    least(s.ended_at, s.expires_at)
      + case when s.is_single_run then interval '24 hours' else interval '0' end)) as times
  from {schema}.session s
  where s.version <> 'pull' and s.started_at < least(s.ended_at, s.expires_at)
)

-- The downtime, `rest_us`, is the time since the moment, less the parts of those periods that lie
-- within that time. `*` intersects two multiranges.
select w.since,
  greatest(
    0,
    extract(epoch from
      clock_timestamp() - w.since - coalesce(
        (select sum(upper(r.part) - lower(r.part))
         from ran,
           unnest(
             ran.times * tstzmultirange(
               tstzrange(least(w.since, clock_timestamp()), clock_timestamp()))) r(part)),
        interval '0')
    ) * 1000000)::bigint as rest_us
from unnest(:moments) w(since)
