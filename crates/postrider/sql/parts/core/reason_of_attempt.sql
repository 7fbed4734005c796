-- Why a logged attempt has ended. For one that version 0.3.0 or an earlier one has logged, this
-- follows from its outcome, and a suspension counts as a snooze.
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
