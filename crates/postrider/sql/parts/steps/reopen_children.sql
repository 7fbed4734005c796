-- Reopens steps with children. The parent's next run retries the failed ones, and waits again.
--
-- Takes:
--   {which}  a condition on the step `s`
--
-- Gives an update.
update {schema}.job_step s
set finished_at = null, output = null, failures = null, is_handled = null, subject_hash = null
where s.kind = 'children' and ({which})
