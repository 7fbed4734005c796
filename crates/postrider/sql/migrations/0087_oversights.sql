-- What a job has completed without, in its row without a name. See `oversights.sql`.
alter table {schema}.job_step
  add column unseen_steps text[],
  add column has_dropped_output boolean;

-- Whether the job had an output, which an erasure has cleared.
alter table {schema}.job_history add column is_output_erased boolean;
