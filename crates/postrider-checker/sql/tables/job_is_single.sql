-- A fan-out creates one job per event and recipient, and any other job has one row. The key of a
-- webhook delivery is its endpoint.
select j.event_seq, max(j.id), case when count(*) = 1 then null
  when min(j.id) = max(j.id) then format('job %s exists %s times', min(j.id), count(*))
  else format('event %s has %s jobs for %s, including %s and %s',
    j.event_seq, count(*), s.name, min(j.id), max(j.id)) end
from (
  select id, event_seq, subscription_id, key, origin from {jobs} j
  union all
  select id, event_seq, subscription_id, key, origin from {history} h where row_id > {after_job}) j
join {schema}.subscription s on s.id = j.subscription_id
group by j.event_seq, s.id, j.key, case when j.origin <> 'fanout' then j.id end
