-- Decides whether a stream is *cleared*: its owner has seen that no job of an earlier owner still
-- runs, and so may start jobs. `cleared_on` stores the value of the part `this_server` at that
-- time. A restart, failover or restore changes that value, and so ends the clearance, because it
-- may bring running jobs back.
--
-- Takes:
--   {stream}  the alias of a row of `stream`
--
-- Gives a condition.
({stream}.cleared_on = {this_server}) is true
