-- When a finished step has ended. For a wait that is the time of its event, its deadline or the end
-- of its children, however much later an engine has noticed.
--
-- Takes:
--   {step}  the alias of a row of `job_step`
--
-- Gives a time.
least({step}.finished_at,
  case when {step}.event_seq is not null then {step}.event_occurred_at end,
  case when {step}.kind is distinct from 'failure' then {step}.due_at end,
  case when {step}.kind = 'children' then ({schema}.children_of({step})).finished_at end)
