-- When a job that completes today will have left the history. The day's steps are spread over an
-- hour, so that each chunk of retention can start at a later time.
--
-- Takes:
--   {at}       the time of a step
--   {setting}  the row of `setting`
--
-- Gives an expression.
(date_trunc('day', {at}, 'UTC') + interval '25 hours' + {setting}.completed_retention
  + ({at} - date_trunc('day', {at}, 'UTC')) / 24)
