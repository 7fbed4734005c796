-- What replays to a subscription and redeliveries to an endpoint share: which past events can be
-- sent again, and which lanes are stuck.

-- Returns the past events that can be sent again to a subscription or an endpoint with these
-- `types`, this tenant and this `filter`. It reads those with `after` < seq <= `up_to` and `since`
-- <= time < `until`. A null `of_tenant` or `filter` accepts any event.
--
-- The filter removes no row, so that the caller can handle its errors. `verdict` is null if the
-- event passes, 'no' if it does not, and otherwise the filter's error.
--
-- An event that awaits its fan-out is left out, because that fan-out will deliver it. So is one
-- that was skipped or erased. The bounds are given for both tables, so that each reads only that
-- range of its index and its partitions. The planner inlines this function, so the caller's
-- settings and limit apply.
create or replace function {schema}.past_events(
  after bigint, up_to bigint, since timestamptz, until timestamptz, types text[], of_tenant text,
  filter jsonpath)
  returns table (seq bigint, occurred_at timestamptz, tenant text, subject text, key text,
    fanned_out_at timestamptz, routing_version bigint, subscription_ids integer[], verdict text)
  language sql stable as $$
  select e.seq, e.occurred_at, e.tenant::text, e.subject::text, e.key::text,
    f.fanned_out_at, f.routing_version, f.subscription_ids,
    {filter_verdict(filter => filter, event => e)}
  from {schema}.event e
  join {schema}.fanout f on f.seq = e.seq
    and f.seq > after and f.seq <= up_to
    and f.occurred_at >= since and f.occurred_at < until
  where e.seq > after and e.seq <= up_to
    and e.occurred_at >= since and e.occurred_at < until
    and e.type = any(types)
    and {serves_tenant(own => of_tenant, tenant => e.tenant)}
    and not f.skipped
    and e.headers -> 'postrider-erased' is null
$$;

-- Returns whether a lane is *stuck* at the time `at`: it is held, or it is ordered and its first
-- job is not due, because that job has failed or is in a sleep or wait. A replay does not let the
-- jobs of such a lane fill its backlog.
create or replace function {schema}.is_stuck(lane_id bigint, at timestamptz) returns boolean
  language plpgsql stable set enable_seqscan = off set jit = off as $$
begin
  return exists (select from {schema}.lane l where l.id = is_stuck.lane_id and l.held is not null)
    or coalesce(
      (select j.state = 'pending' and j.due_at > at
         and (j.attempt > 0 or {unfinished_step(job => j)})
       from {schema}.job j
       where j.lane_id = is_stuck.lane_id and j.place is not null
       order by j.place, j.id limit 1),
      false);
end
$$;
