-- Why a job has ended, or for a pending job how its last attempt did. It is null for a job that is
-- running, has completed or has not been tried.
--
-- Version 0.3.0 and earlier ones store no reason. Only for their rows is the error's text read.
--
-- Takes:
--   {job}  a row with `state`, `ended_because` and `last_error`
--
-- Gives an expression of the type `end_reason`.
case
  when {job}.state in ('running', 'completed') then null
  when {job}.state = 'pending' or {job}.ended_because is not null then {job}.ended_because
  when {job}.last_error in ('[erased]', 'cancelled by an erasure') then 'erased'
  when {job}.state = 'discarded' then case
    when {job}.last_error = 'expired before it started' then 'expired'::{schema}.end_reason
    when {job}.last_error = 'the endpoint was deleted' then 'deleted'
    when starts_with({job}.last_error, 'the endpoint is disabled: ') then 'disabled'
    when starts_with({job}.last_error, 'unreachable for five days: ') then 'unreachable'
    when {job}.last_error like 'attempt % died with its process %' then 'crashed'
    else 'failed'
  end
  when {job}.last_error ~ '^moved to [^ ]+:[0-9]+$' then 'moved'
  when {job}.last_error ~ '^replaced by job [0-9]+$' then 'replaced'
  when {job}.last_error ~ '^its (row|table|timer) ' then 'obsolete'
  when {job}.last_error = 'the subscription was deleted' then 'deleted'
  else 'cancelled'
end
