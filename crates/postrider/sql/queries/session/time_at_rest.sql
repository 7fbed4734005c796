-- For how long no engine ran since each of these moments, in microseconds. $1 moments.
-- Sessions tell, which are forgotten after two weeks: what was before them counts as rest.
-- A look at the few sessions that are left. One row for each moment.
with ran as materialized (
  select range_agg(tstzrange(s.started_at, least(s.ended_at, s.expires_at))) as times
  from {schema}.session s
  where s.version <> 'pull' and s.started_at < least(s.ended_at, s.expires_at)
)
select w.since, greatest(0, extract(epoch from clock_timestamp() - w.since - coalesce((
    select sum(upper(r.part) - lower(r.part))
    from ran, unnest(ran.times
      * tstzmultirange(tstzrange(least(w.since, clock_timestamp()), clock_timestamp()))) r(part)),
  interval '0')) * 1000000)::bigint as rest_us
from unnest($1) w(since)
