-- Reads the next schedules of a job kind.
--
-- Parameters:
--   :names     text[]  the kind's name, and its former names
--   :after_id  bigint
--
-- Index: schedule_pkey, a range. No row: there are no more.
select c.id, c.tenant, c.key, c.arguments
from {schema}.schedule c
-- `cron` is null for a schedule that was deleted during its tenant's move.
where c.id > :after_id and c.kind = any(:names) and c.cron is not null
order by c.id
limit 100
