-- Discarded jobs, with the time of their last attempt in microseconds. Members of groups, guilty jobs and
-- some children of programs are meant to fail.
select (extract(epoch from coalesce(h.started_at, h.finished_at)) * 1e6)::bigint,
  (extract(epoch from h.finished_at) * 1e6)::bigint,
  format('job %s of `%s` was discarded: %s', h.id, s.name, h.last_error)
    || case when h.last_error like 'the worker %' then format(' (%s)', o.name) else '' end
from postrider.job_history h join postrider.subscription s on s.id = h.subscription_id
left join postrider.session o on o.id = h.session_id
where h.state = 'discarded' and s.name not in ('member', 'guilty')
  and (h.arguments #>> '{program,kind}' = 'failure' and h.last_error like '%declined on purpose%') is not true
order by h.id
