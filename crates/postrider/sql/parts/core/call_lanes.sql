-- Tells the claims to look at the lanes of some jobs. Every statement that adds a job to a lane,
-- makes one due or removes a pending one must do so. No row of `lane` is needed or locked.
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
