-- Makes the transaction of a claim wait for the disk, because a claim must be durable before its
-- jobs start. A connection sets that when it opens, but a reload of the server's configuration can
-- turn it off later. Stricter levels are kept.
--
-- Gives an expression that is evaluated only for this effect.
case when current_setting('synchronous_commit') = 'off'
  then set_config('synchronous_commit', 'local', true) end
