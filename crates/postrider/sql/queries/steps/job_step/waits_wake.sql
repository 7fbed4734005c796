-- Runs one round of `wake_waits`, and tells whether any group has a wake-up. The commit does not
-- wait for the disk: a crash brings the deleted wake-ups back, and the claim of a woken job makes
-- this round durable too.
--
-- Always one row.
select w.*, exists (select from {schema}.next_group_calls(1, 0)) as has_groups,
  set_config('synchronous_commit', 'off', true)
from {schema}.wake_waits(:clock_shift * interval '1 microsecond') w
