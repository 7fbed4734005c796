-- Lists what apps have declared and no longer do. `sort` is, for example, 'periodic job'.
-- `is_running` says that some process still declares the object, and `is_paused` that it is a
-- paused periodic job.
--
-- The tables are small. No row: nothing was dropped.
select d.sort, d.name, d.app_id, d.app_name, d.is_running, d.is_paused
from {schema}.dropped_declarations() d
order by d.sort, d.name
