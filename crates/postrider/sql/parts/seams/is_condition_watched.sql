-- Tells waits about watches: whether a step that waits for a condition can be woken by the events
-- of some watch. The watch must record a type for which the step waits (`hears_type`), with the
-- step's subject. Each placeholder in the watch's subject, such as a column's name in braces,
-- matches any text. Timers are rows of `watch` too, but record no events.
--
-- Takes:
--   {step}  a row of `job_step`
--
-- Gives a condition.
exists (
  select
  from {schema}.watch x
  where x.timer is null
    and {schema}.hears_type({step}, x.type)
    -- Escapes the special characters of `like`, and then replaces each placeholder by `%`.
    and {step}.subject like regexp_replace(
      regexp_replace(x.subject, '[\\%_]', '\\\&', 'g'), '\{[^{}]+\}', '%', 'g'))
