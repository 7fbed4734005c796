-- The events that replays selected: those of their period that were fanned out before they began.
select e.id
from postrider.event e join postrider.fanout f using (seq, occurred_at)
join postrider.replay r on e.occurred_at >= coalesce(r.since, '-infinity') and e.occurred_at < r.until
where e.type = 'report.due' and f.routing_version < r.routing_version and not r.is_backfill
