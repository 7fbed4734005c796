-- Engines fire schedules and discard expired jobs in time. A move holds its tenant's jobs for centuries.
select null::bigint, null::bigint, case when d.since < {deadline} then
  format('%s are %s behind; check that an engine of this version runs a relay', d.what, date_trunc('second', now() - d.since)) end
from (
  select 'schedules', min(due_at) from {schema}.schedule
  union all
  select 'the deadlines of jobs', min(start_by) from {schema}.job
  where state = 'pending' and due_at < now() + interval '500 years') d(what, since)
where d.since is not null
