-- The state that is displayed for a job. It refines 'pending' by the due time: a job that is not
-- due is 'retryable' after a failure, and otherwise 'scheduled'.
--
-- Takes:
--   {job}  a row with `id`, `state`, `due_at`, `attempt` and `last_error`
--
-- Gives a text expression.
case
  when {job}.state <> 'pending' or {job}.due_at <= {now} then {job}.state::text
  -- Checks the error too, because an attempt that did not reach its receiver leaves an error
  -- without being counted.
  when {job}.attempt = 0 and {job}.last_error is null then 'scheduled'
  when {is_suspended(job => {job})} then 'scheduled'
  else 'retryable'
end
