-- Tells waits about watches: the subject template of a watch that records a type for which a step
-- waits, or null. Timers are rows of `watch` too, but record no events.
--
-- Takes:
--   {step}  a row of `job_step`
--
-- Gives an expression.
(select min(x.subject)
 from {schema}.watch x
 where x.timer is null and {schema}.hears_type({step}, x.type))
