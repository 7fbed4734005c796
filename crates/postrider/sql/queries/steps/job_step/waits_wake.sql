-- Makes jobs due whose wait has ended before its deadline, in one round of `wake_waits`.
--
-- The commit does not wait for the disk. A crash brings the deleted wake-ups back, and the commit
-- that claims a woken job makes this round durable too.
--
-- Always one row: the number of `woken` jobs, when the `next` round is needed (see `wake_waits`),
-- and whether any group has a wake-up.
select w.*, exists (select from {schema}.next_group_calls(1, 0)) as has_groups,
  set_config('synchronous_commit', 'off', true)
from {schema}.wake_waits(:clock_shift * interval '1 microsecond') w
