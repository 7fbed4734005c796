-- The runner builds the index `job_step_held` before this migration.
comment on index {schema}.job_step_held is 'The jobs that differ from their records.';
