-- When a finished step has ended. A wait has ended at the time of its event, at its deadline or
-- with its children, even if an engine has noticed that much later.
--
-- Takes:
--   {step}  the alias of a row of `job_step`
--
-- Gives a time.
least({step}.finished_at,
  case when {step}.event_seq is not null then {step}.event_occurred_at end,
  case when {step}.kind is distinct from 'failure' then {step}.due_at end,
  case when {step}.kind = 'children' then ({schema}.children_of({step})).finished_at end)
