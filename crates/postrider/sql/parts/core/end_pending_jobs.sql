-- Writes pending jobs that were deleted from `job` to the history, and calls their lanes, so that
-- the next jobs there get a turn.
--
-- Takes:
--   {jobs}    a table with the deleted rows
--   {state}   'discarded' or 'cancelled'
--   {at}      when the jobs ended
--   {reason}  why
--   {error}   why in words, as an expression over those rows, which are `j`
--
-- Gives the CTEs `called` and `kept`, which return nothing.
called as (
  {call_lanes(jobs => {jobs}, due_at => {at})}
),

kept as (
  {end_jobs(jobs => {jobs}, state => {state}, at => {at}, reason => {reason}, error => {error})}
)
