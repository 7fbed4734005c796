-- The key of the jobs that a periodic job enqueues, which is the periodic job's name. If it has the
-- name of its kind, and that kind was renamed, the key is the kind's first name. A rename therefore
-- leaves its jobs in their lane.
--
-- Takes:
--   {periodic}  the alias of a row of `periodic`
--   {kind}      the alias of its kind
--
-- Gives an expression.
coalesce(case when {periodic}.name = {kind}.name then {kind}.former_names[1] end, {periodic}.name)
