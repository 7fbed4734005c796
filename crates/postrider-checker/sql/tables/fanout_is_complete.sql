-- A fan-out under the current routing has a job for each matching subscription without a filter.
select f.seq, null::bigint, case when s.id <> all(f.subscription_ids) then
  format('event %s was fanned out without a job for %s', f.seq, s.name) end
from {schema}.fanout f
join {schema}.event e on e.seq = f.seq and e.seq > {after_event}
join {schema}.route r on r.type = e.type
join {schema}.subscription s on s.id = r.subscription_id
where f.seq > {after_event} and not f.skipped
  and f.routing_version = (select version from {schema}.routing)
  and s.deleted_at is null and s.filter is null and (s.tenant is null or s.tenant = e.tenant)
