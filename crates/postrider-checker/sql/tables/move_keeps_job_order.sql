-- An enqueued job's place is its id, until a move releases it at a higher one. A job that the move
-- has not held must be placed after the released jobs that were enqueued before it. A held job is
-- due in a thousand years. A retried job goes to the front, and no move takes the job of a tick.
select null::bigint, j.id, case when j.place < j.earlier[1] then format(
  'the end of a move has put job %s behind the later job %s of its key', j.earlier[2], j.id) end
from (
  select j.id, j.place, j.due_at, j.attempts_before,
    max(array[j.place, j.id]) over (partition by j.lane_id, j.tenant, j.key order by j.id) as earlier
  from {schema}.job j
  join {schema}.subscription s on s.id = j.subscription_id
  where j.origin = 'enqueue' and j.place is not null and j.tick_at is null
    and s.lane_on_failure is not null and s.lanes_change_up_to is null
    and exists (select from {schema}.tenant_move m where m.is_target)) j
where j.place = j.id and j.attempts_before is null and j.due_at < now() + interval '500 years'
