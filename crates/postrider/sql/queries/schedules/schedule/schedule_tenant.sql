-- Reads the tenant of a schedule. A row without a `cron` is a deleted schedule.
--
-- Parameters:
--   :id  bigint
--
-- Index: schedule_pkey. No row: there is no such schedule.
select c.tenant from {schema}.schedule c where c.id = :id and c.cron is not null
