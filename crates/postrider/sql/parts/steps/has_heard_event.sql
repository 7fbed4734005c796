-- Decides whether a step's `output` is the copy of an event. After a move, its `event_seq` may be
-- null all the same.
--
-- Takes:
--   {step}  a row of `job_step`
--
-- Gives a condition.
({step}.kind is null and {step}.type is not null and {step}.output is not null)
