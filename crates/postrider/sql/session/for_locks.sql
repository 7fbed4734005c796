-- Settings for the connection of the leader. Its statements take longer to plan than to run. New
-- writers notify while it waits for the wake lock, so it waits only briefly: one long transaction
-- must not make all writers notify.
set plan_cache_mode = force_generic_plan;
set lock_timeout = '25ms'
