-- Makes a retry in this transaction keep the failures of its job's steps. `apply_retry` reads the
-- setting, and would otherwise forget them. A retry from a step runs this first, and then deletes
-- steps with `steps_reset`.
--
-- Always one row.
select set_config('postrider.retry', 'from_step', true)
