-- The first and the highest version of a claimed job, or null if it has no steps. Every run that
-- leaves a job pending moves its due time or counts an attempt, so a new job costs no lookup.
--
-- Takes:
--   {job}  a row with `id`, `attempt`, `created_at` and `due_at`
--
-- Gives an array.
case
  when {job}.due_at <> {job}.created_at or {job}.attempt > 1 then {schema}.versions_of_job({job}.id)
end
