-- Returns the shortest retention in microseconds, and opens a cursor over item, recipient and state.
-- A row without a state only says that the item is stored. The extra day allows for wrong clocks.
select (extract(epoch from least(event_retention, completed_retention, discarded_retention,
  -- The shortest retention that a type can have.
  '1 day')) * 1000000)::bigint
from {schema}.setting;
set local cursor_tuple_fraction = 1;
declare state no scroll cursor for
with events as not materialized (
  select e.seq, coalesce(jsonb_path_query_first(e.data, {path}, silent => true) #>> '{}', e.id::text) as item
  from {schema}.event e where e.occurred_at >= to_timestamp({since} / 1e6) - interval '1 day'
), jobs as not materialized (
  select j.*,
    coalesce(jsonb_path_query_first(j.arguments, {path}, silent => true) #>> '{}', 'job:' || j.id) as item
  from (
    select id, event_seq, subscription_id, key, state, arguments, lane_id from {jobs} j
    union all
    select id, event_seq, subscription_id, key, state, arguments, null from {schema}.job_history) j
)
select item, null, null from events
union all
select item, null, null from jobs where event_seq is null
union all
select e.item, null, x.state from events e join (
  select seq, 'owed' as state from {schema}.owed
  union all
  select f.seq, case when f.poisoned_at is not null then 'poisoned'
    when f.is_behind and exists (
      select from {schema}.fanout_failure p
      where (p.tenant, p.key) = (f.tenant, f.key) and p.seq < f.seq and p.poisoned_at is not null)
    then 'held' else 'owed' end
  from {schema}.fanout_failure f
  union all
  select seq, 'skipped' from {schema}.fanout where skipped) x on x.seq = e.seq
union all
select coalesce(e.item, j.item),
  case s.name when 'webhook.delivery' then 'endpoint:' || j.key when 'webhook.fanout' then null
    else s.name end,
  case when j.state = 'pending'
      and (coalesce(s.paused_at, q.paused_at) is not null or l.held in ('paused', 'parked'))
    then 'held' else j.state::text end
from jobs j
join {schema}.subscription s on s.id = j.subscription_id
left join events e on e.seq = j.event_seq
left join {schema}.queue q on q.name = s.queue collate "C"
left join {schema}.lane l on l.id = j.lane_id
where j.state <> 'completed';
