-- Decides whether a step is a wait that an event has ended, so that its `output` is a copy of that
-- event. `event_seq` cannot tell, because it may be null after a tenant's move.
--
-- Takes:
--   {step}  a row of `job_step`
--
-- Gives a condition.
({step}.kind is null and {step}.type is not null and {step}.output is not null)
