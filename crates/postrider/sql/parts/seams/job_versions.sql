-- Tells the core's claims the first and the highest workflow version of a job, which are stored
-- with its steps. The result is null if the job has no steps.
--
-- Every run that leaves a job pending moves its due time or counts an attempt. A job with neither
-- is new, and costs no lookup. Its `attempt` is 1, because the claim has counted this one.
--
-- Takes:
--   {job}  a row with `id`, `attempt`, `created_at` and `due_at`
--
-- Gives an array.
case
  when {job}.due_at <> {job}.created_at or {job}.attempt > 1 then {schema}.versions_of_job({job}.id)
end
