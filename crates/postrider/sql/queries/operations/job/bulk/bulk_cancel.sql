-- Cancels the selected pending jobs of a chunk, and asks the selected running jobs to stop.
--
-- `job_selection` declares the parameters. Indexes: job_pkey and job_batches, a range of each.
--
-- Always one row, which `cancel_jobs` describes.
--
-- `selected_unfinished` gives `scanned`, the whole chunk, and `picked`, its selected jobs.
with {selected_unfinished},

{cancel_jobs(scanned => scanned, jobs => picked)}
