-- Loads what a run needs to know of the earlier runs of its job. First come the finished steps in
-- the order in which they finished, each with the text of its result or with its error. Then come
-- the open waits, in the order of their deadlines. The row without a name is the job's record.
-- Every row tells whether the job is cancelled.
--
-- A failed step with attempts left is returned only while it is in its backoff, which tells this
-- run not to try it. `has_due_step` explains how an operator ends that backoff early.
--
-- Parameters:
--   :job_id   bigint
--   :token    bigint   of the job's lease
--   :version  integer  the handler's workflow version, or null to change nothing
--
-- Index: a_step_is_stored_once. At least one row. Raises PR005 when the lease was lost.
select s.name::text collate "default" as name,
  coalesce(s.output_text, s.output::text, 'null') as output,
  case when s.kind = 'failure' then coalesce(s.output ->> 'error', '') end as error,
  s.failures,
  -- The step or one of its children has failed, and the handler has not gone on after that.
  (s.kind is not null and s.failures > 0 and s.is_handled is null) is true as is_unhandled,
  s.finished_at is null as is_open,
  s.type is null as is_sleep,
  case when s.finished_at is null then null else {step_ended_at(step => s)} end as ended_at,
  clock_timestamp() as read_at,
  case
    when s.kind = 'failure' and s.finished_at is null
      then (extract(epoch from s.since - ({now})) * 1000000)::bigint
  end as backoff_us,
  s.digests, s.highest_version, s.outline, s.differences,
  s.hold is not null as is_held,
  is_cancelled
from {schema}.notice_cancellation(:job_id, :token) is_cancelled
cross join {schema}.load_steps(:job_id, :token, :version) s
-- Keeps every row, except a failed step with attempts left whose backoff is over. The backoff lasts
-- until `since`. An operator has ended it early if the job runs although no step or wait has become
-- due. After `since`, no case applies, and the null leaves the row out.
where case
  when s.finished_at is not null or s.kind is distinct from 'failure' then true
  when s.since > {now} then {schema}.has_due_step(:job_id, {now})
end
order by s.finished_at, s.due_at
