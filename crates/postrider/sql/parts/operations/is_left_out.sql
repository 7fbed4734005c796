-- Decides whether a bulk retry leaves a finished job out, because the job was meant not to run: it
-- was skipped, has expired, was replaced, or has become obsolete.
--
-- Takes:
--   {job}    a row of `job_history`
--   {error}  the text that the retry searches for, or null
--
-- Gives a condition.
(
  -- A skipped job, and a delivery that was discarded and then replaced, have only the error with
  -- which they failed. They are always left out.
  {reason_of(job => {job})} = 'skipped'
  or ({job}.state = 'discarded' and {job}.ended_because is not distinct from 'replaced')
  -- The others have an error from Postrider. They are left out unless the retry searches for that
  -- whole text, which selects them on purpose. Without a search, the comparison is null.
  or ({reason_of(job => {job})} in ('expired', 'replaced', 'obsolete')
    and (lower({error}) = lower({job}.last_error)) is not true))
