-- Lists the sources that have all the 1,000 types that `record_incoming` allows, and have recently
-- recorded an event as `other`.
--
-- Parameters:
--   :events_max  bigint  the most events to examine, of those from the last day
--
-- Indexes: event_is_one, event_type_pkey. No row: none.
with recent as materialized (
  select distinct e.type
  from (
    select e.occurred_at, e.type from {schema}.event e order by e.seq desc limit :events_max) e
  where e.occurred_at > now() - interval '1 day'
)

select s.name::text
from {schema}.source s
join recent r on r.type = 'incoming.' || s.name || '.other'
-- `/` comes right after `.`, so the range has all types with the source's prefix.
where (
    select count(*) from {schema}.event_type t
    where t.type > 'incoming.' || s.name || '.' and t.type < 'incoming.' || s.name || '/'
  ) >= 1000
order by s.name
