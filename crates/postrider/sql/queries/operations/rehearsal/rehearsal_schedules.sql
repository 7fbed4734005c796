-- Reads the next 100 schedules of a job kind by id, so that a rehearsal can try new code on their
-- arguments.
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
