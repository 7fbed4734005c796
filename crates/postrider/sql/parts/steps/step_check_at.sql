-- The time at which retention first checks whether a step's job is gone. By then, a job that
-- completed on the step's day has left the history. The time is the end of that day, plus an hour,
-- plus the retention of completed jobs.
--
-- The last term spreads a day's steps over an hour, so that each chunk of retention can start its
-- scan at a later time.
--
-- Takes:
--   {at}       the time of a step
--   {setting}  the row of `setting`
--
-- Gives an expression.
(date_trunc('day', {at}, 'UTC') + interval '25 hours' + {setting}.completed_retention
  + ({at} - date_trunc('day', {at}, 'UTC')) / 24)
