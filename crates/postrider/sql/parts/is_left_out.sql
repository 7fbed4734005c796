-- Decides whether a bulk retry leaves a finished job out, because it is meant not to run. A search
-- for the words that Postrider has put into its error selects it on purpose. A skipped job has
-- only the error with which it failed.
--
-- Takes:
--   {job}    a row of `job_history`
--   {error}  the text that the retry searches for, or null
--
-- Gives a condition.
case {reason_of(job => {job})}
  when 'skipped' then true
  when 'expired' then {error} is null
  when 'replaced' then {error} is null
  when 'obsolete' then {error} is null
  else false
end
