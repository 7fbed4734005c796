-- Tells whether a step waits, or has waited, for an event or a condition about a subject. The
-- subject of any other step is internal.
--
-- Takes:
--   {step}     a row of `job_step`
--   {subject}  text
--
-- Gives a condition.
({step}.subject = {subject} and ({step}.kind is null or {step}.kind = 'condition'))
