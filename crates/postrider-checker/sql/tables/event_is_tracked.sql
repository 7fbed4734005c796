-- An event is owed, set aside or fanned out.
select e.seq, null::bigint, case when coalesce(o.seq, x.seq, f.seq) is null then
  format('event %s is neither owed nor fanned out, so it will never be delivered', e.seq) end
from {schema}.event e
left join {schema}.owed o on o.seq = e.seq
left join {schema}.fanout_failure x on x.seq = e.seq
left join {schema}.fanout f on f.seq = e.seq and f.seq > {after_event}
where e.seq > {after_event}
