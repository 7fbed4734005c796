-- Lists the external types whose recent events lack a tenant, although only the endpoints of
-- tenants want them. An endpoint for `**` does not count, because some events concern no customer.
--
-- Parameters:
--   :events_max  bigint  the most events to examine, of those from the last day
--
-- Indexes: event_is_one, an_endpoint_has_a_glob_once, a_glob_matches_a_type_once. No row: none.
with
-- For each type, the number of recent events without a tenant, and the newest of them.
recent as materialized (
  select e.type,
    count(*) filter (where e.tenant = '') as events,
    max(e.seq) filter (where e.tenant = '') as seq
  from (
    select e.seq, e.occurred_at, e.type, e.tenant
    from {schema}.event e
    order by e.seq desc limit :events_max) e
  where e.occurred_at > now() - interval '1 day'
  group by e.type
),

-- The globs of tenants' endpoints. Tenants choose among few globs, so a sample has them all.
wanted as materialized (
  select g.glob, min(g.endpoint_id) as endpoint_id
  from (select * from {schema}.endpoint_glob g where g.tenant <> '' limit 10000) g
  group by g.glob
)

select r.type::text, r.events, r.seq, min(w.endpoint_id) as endpoint_id
from recent r
join {schema}.event_type t on t.type = r.type and t.exposure = 'external'
join {schema}.endpoint_type m on m.type = r.type
join wanted w on w.glob = m.glob and w.glob <> '**'
where r.events > 0
  -- No endpoint without a tenant wants the type.
  and not exists (
    select from {schema}.endpoint_type o
    join {schema}.endpoint_glob g on g.tenant = '' and g.glob = o.glob
    where o.type = r.type)
group by r.type, r.events, r.seq
order by r.events desc, r.type
