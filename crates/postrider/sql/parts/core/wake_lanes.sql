-- Wakes the lanes of some jobs. A *wake-up* is a row of `lane_call`, which tells the claims to look
-- at a lane from a given time on. Every statement that adds a job to a lane, makes one due or
-- removes a pending one must wake that lane.
--
-- A wake-up neither needs nor locks the lane's own row, so writers and claims never wait for each
-- other. `lanes_drain_wake_ups` reads the wake-ups.
--
-- Takes:
--   {jobs}               rows with `subscription_id` and `lane_id`, which may be null
--   {due_at} = j.due_at  when to look, as an expression over those rows, which are `j`
--
-- Gives an insert.
insert into {schema}.lane_call (subscription_id, lane_id, due_at)
select distinct j.subscription_id, j.lane_id, {due_at}
from {jobs} j
where j.lane_id is not null
