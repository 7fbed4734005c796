-- Writes pending jobs that were deleted from `job` to the history, and wakes their lanes, so that
-- the next jobs there get a turn.
--
-- Takes:
--   {jobs}    a table with the deleted rows
--   {state}   'discarded' or 'cancelled'
--   {at}      when the jobs ended
--   {reason}  why they ended, as an `end_reason`
--   {error}   the same in words, as an expression over those rows, which are `j`
--
-- Gives the CTEs `lanes_woken` and `pending_in_history`, which return nothing.
lanes_woken as (
  {wake_lanes(jobs => {jobs}, due_at => {at})}
),

pending_in_history as (
  {end_jobs(jobs => {jobs}, state => {state}, at => {at}, reason => {reason}, error => {error})}
)
