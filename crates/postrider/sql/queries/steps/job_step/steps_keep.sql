-- Keeps a retry in this transaction from forgetting the failures of its job's steps.
--
-- Always one row.
select set_config('postrider.retry', 'from_step', true)
