-- Deletes a schedule, as its application would. A row without a `cron` is already deleted.
--
-- Parameters:
--   :id  bigint
--
-- Index: schedule_pkey. No row: there is no such schedule.
select {schema}.delete_schedule(c.kind collate "default", c.key, c.tenant)
from {schema}.schedule c
where c.id = :id and c.cron is not null
