-- The runner builds the index `job_step_unseen` before this migration.
comment on index {schema}.job_step_unseen is 'The jobs in which a step has failed unseen.';
