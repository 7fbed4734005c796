-- Counts the selected unfinished jobs of a chunk, for a dry run.
--
-- `job_selection` declares the parameters. Indexes: job_pkey and job_batches, a range of each.
--
-- Always one row. `looked_at` counts the jobs of the chunk, and `changed` the selected ones. The
-- next chunk starts after `last_id`, which is null if no job was left to scan.
--
-- `selected_unfinished` gives `scanned`, the whole chunk, and `picked`, its selected jobs.
with {selected_unfinished}

select max(l.id) as last_id, count(*) as looked_at, (select count(*) from picked) as changed
from scanned l
