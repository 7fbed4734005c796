-- Decides whether a tenant's move may take a row of `job` or `job_history`. The job of a tick
-- without a tenant belongs to its database. A batch mixes tenants, whatever its column `tenant`
-- says, so the move splits the moving tenant's jobs off first and leaves the remaining batches
-- alone.
--
-- Takes:
--   {row}  the alias of the row
--
-- Gives a condition.
(({row}.tick_at is null or {row}.tenant <> '') and {row}.batch_size is null)
