-- Decides whether a bulk retry leaves a finished job out, because it is meant not to run. A search
-- for the whole error that Postrider has given it selects it on purpose. A skipped job, and a
-- delivery that was discarded and then replaced, have only the error with which they failed.
--
-- Takes:
--   {job}    a row of `job_history`
--   {error}  the text that the retry searches for, or null
--
-- Gives a condition.
({reason_of(job => {job})} = 'skipped'
  or {job}.state = 'discarded' and {job}.ended_because is not distinct from 'replaced'
  or {reason_of(job => {job})} in ('expired', 'replaced', 'obsolete')
    and (lower({error}) = lower({job}.last_error)) is not true)
