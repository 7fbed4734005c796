-- Lists the queues by name: those that a subscription names, and those that have a row in `queue`.
-- Each comes with the number of its subscriptions, and of the sessions that share its limit.
select q.name, k.running_max, k.paused_at, q.subscriptions,
  (select count(*)
   from {schema}.queue_share h
   join {schema}.session o on o.id = h.session_id and o.ended_at is null
   where h.queue = q.name) as sessions
from (
  select n.name, count(s.id) as subscriptions
  from (
    select s.queue as name
    from {schema}.subscription s
    where s.deleted_at is null
    union
    select k.name
    from {schema}.queue k) n
  left join {schema}.subscription s on s.queue = n.name and s.deleted_at is null
  group by n.name) q
left join {schema}.queue k on k.name = q.name
order by q.name
