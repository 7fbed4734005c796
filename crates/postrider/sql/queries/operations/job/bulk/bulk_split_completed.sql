-- Gives the selected completed jobs of a chunk rows of their own. Runs before a statement that
-- changes them.
--
-- `job_selection` declares the parameters. Indexes: the primary key of job_history and
-- job_history_batches, a range in each partition.
--
-- Always one row, which means nothing.
--
-- `selected_finished` gives `picked`, the selected jobs.
with {selected_finished}

select {schema}.split_off_completed(array(select id from picked where is_batched))::text as nothing
