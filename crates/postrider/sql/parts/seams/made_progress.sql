-- Tells the core whether a running job has made progress: earlier attempts have failed, but this
-- run has stored a step. Those failures then no longer count against the job's attempts.
--
-- `attempt - 1` is the number of earlier attempts, of which `attempts_before` already do not count.
-- A step of this run has the job's present `lease_token`.
--
-- Takes:
--   {job}  a row with `id`, `lease_token`, `attempt` and `attempts_before`
--
-- Gives a condition. Its subquery has a limit, so that `job_step` is probed and never joined.
({job}.attempt - 1 > coalesce({job}.attempts_before, 0)
  and (
    select true
    from {schema}.job_step x
    where x.job_id = {job}.id and x.lease_token = {job}.lease_token
    limit 1) is not null)
