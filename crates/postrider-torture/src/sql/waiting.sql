-- The work that is next in line, for the fan-out and for each subscription, and dead sessions that
-- await their rescue. A row that keeps appearing is a stall. Works on every schema since 26.
select format('event %s was not fanned out', min(seq)) from postrider.owed having count(*) > 0
union all
select format('event %s was set aside and not fanned out', min(seq)) from postrider.fanout_failure
having count(*) > 0
union all
select h.what from (
  select *, min(due_at) over (partition by queue, is_shared) as first_at from (
    select distinct on (s.name) s.queue, j.due_at,
      j.state = 'pending' and j.lane_id is null and s.sink = 'handler' as is_shared,
      format('job %s of `%s` (attempt %s, due %s) did not finish',
        j.id, s.name, j.attempt, j.due_at::time(3)) as what
    from postrider.job j join postrider.subscription s on s.id = j.subscription_id
    left join postrider.lane l on l.id = j.lane_id
    where j.due_at <= now() and s.paused_at is null
      -- A unique job waits for the open writer that has enqueued it again.
      and j.arguments ->> 'name' is distinct from 'newer'
      -- A failing endpoint is left alone for minutes.
      and (s.name = 'webhook.delivery' and l.held_until > now()) is not true
    order by s.name, j.place, j.due_at, j.id) heads) h
-- The handlers of a queue share one line, in which the job that is due longest goes first.
where not is_shared or due_at = first_at
union all
select format('the expired session of %s was not ended', name)
from postrider.session where ended_at is null and expires_at < now()
union all
select format('the tick of %s was not enqueued', next_due_at::time(0))
from postrider.periodic where next_due_at < now() and paused_at is null
