-- The key of the jobs that a periodic job enqueues, which is its name. A periodic job that was
-- renamed with its kind keeps the first name, so that its jobs stay in their lane.
--
-- Takes:
--   {periodic}  the alias of a row of `periodic`
--   {kind}      the alias of its kind
--
-- Gives an expression.
coalesce(case when {periodic}.name = {kind}.name then {kind}.former_names[1] end, {periodic}.name)
