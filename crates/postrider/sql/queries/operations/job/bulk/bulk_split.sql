-- Gives the selected unfinished jobs of a chunk rows of their own, unless their batch is locked.
-- Runs before a statement that changes them.
--
-- `job_selection` declares the parameters. Indexes: job_pkey and job_batches, a range of each.
--
-- Always one row: the number of jobs that left a batch.
--
-- `selected_unfinished` gives `picked`, the selected jobs.
with {selected_unfinished}

select cardinality({schema}.split_off(
  array(select id from picked where is_batched),
  tokens => null, together => false, waits => false)) as jobs
