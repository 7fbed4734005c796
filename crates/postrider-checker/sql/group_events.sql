-- The finished groups whose event can have been neither removed nor left out, with their events. No
-- type's retention is shorter than a day. An earlier group may have had the same name. Children
-- finish without an event.
(select g.id, g.counts, count(e.seq) as events, max(e.seq) as seq,
  bool_or(e.data = g.counts or e.headers is not null) as has_counts
from {schema}.job_group g
left join {schema}.event e on (e.tenant, e.type, e.subject) = (g.tenant, g.type, g.name)
  and e.seq > {after_event} and e.occurred_at >= least(g.created_at, g.finished_at)
  and (e.headers is null and e.data ?& '{total,completed,discarded,cancelled}'
    or e.headers -> 'postrider-erased' is not null and e.occurred_at - g.finished_at between '0' and '1 second')
where g.counts is not null and g.name not like 'erased-%' and g.type not like 'postrider.%'
  and g.finished_at > greatest(
  (select now() - least(event_retention, '1 day') from {schema}.setting),
  (select occurred_at from {schema}.event where seq <= {after_event} order by seq desc limit 1),
  (select max(at) from {schema}.audit where action in ('data.erase_start', 'data.erase')))
group by g.id)
