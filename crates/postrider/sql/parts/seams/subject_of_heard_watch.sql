-- Tells waits about watches: the subject's template of a watch whose type a wait hears, or null.
--
-- Takes:
--   {step}  a row of `job_step`
--
-- Gives an expression.
(select min(x.subject)
 from {schema}.watch x
 where x.timer is null and {schema}.hears_type({step}, x.type))
