-- A finished group has counted all its jobs, and has an event with those counts.
select g.seq, null::bigint, case
  when g.events = 0 then format('group %s has finished without an event', g.id)
  when not g.has_counts then format('event %s does not have the counts of group %s', g.seq, g.id)
  when g.counts -> 'total' <> to_jsonb(m.jobs) or g.counts @@ '$.total != $.completed + $.discarded + $.cancelled'
    then format('group %s has %s jobs, but finished with %s', g.id, m.jobs, g.counts) end
from {group_events} g
cross join lateral (select count(*) as jobs from {schema}.group_member where group_id = g.id) m
