-- Why a logged attempt has ended. Version 0.3.0 and earlier ones store no reason, so for their rows
-- it is derived from the outcome. A suspension by a step then counts as a snooze.
--
-- Takes:
--   {attempt}  a row of `job_attempt`
--
-- Gives an expression of the type `end_reason`.
case
  when {attempt}.ended_because is not null then {attempt}.ended_because
  when {attempt}.outcome = 'lost' then 'crashed'
  when {attempt}.outcome = 'released' then 'stopped'
  when {attempt}.outcome = 'cancelled' then 'cancelled'
  when {attempt}.outcome <> 'snoozed' then 'failed'
  when {attempt}.error is null then 'snoozed'
  else 'unreachable'
end
