-- The finished guilty jobs: id, misdeed, state, error, and the times of their creation and end in microseconds.
select h.id, h.arguments #>> '{}', h.state, h.last_error,
  (extract(epoch from h.created_at) * 1e6)::bigint, (extract(epoch from h.finished_at) * 1e6)::bigint
from postrider.job_history h join postrider.subscription s on s.id = h.subscription_id
where s.name = 'guilty' order by h.id
