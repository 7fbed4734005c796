-- The time at which a finished step really ended. `finished_at` is when an engine noticed the end,
-- which for a wait may be much later. So this is the earliest of `finished_at`, the time of the
-- wait's event, its deadline and the end of its children. `least` ignores those that are null.
--
-- Takes:
--   {step}  the alias of a row of `job_step`
--
-- Gives a time.
least({step}.finished_at,
  case when {step}.event_seq is not null then {step}.event_occurred_at end,
  case when {step}.kind is distinct from 'failure' then {step}.due_at end,
  case when {step}.kind = 'children' then ({schema}.children_of({step})).finished_at end)
