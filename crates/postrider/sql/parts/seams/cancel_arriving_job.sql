-- Tells timers about moves: how to cancel a job that is still on its way from another database. A
-- row of `tenant_move_claim` with empty `states` asks `tenant_pass_drop_duplicates` to cancel the
-- job once it has arrived. No job has the row's `job_id`, which is drawn only as its primary key.
--
-- Takes:
--   {portable_hash}  the portable hash of the job's unique key; see `claim_unique_job`
--
-- Gives an insert.
insert into {schema}.tenant_move_claim (job_id, portable_hash, states, replaces)
values (nextval('{schema_in_literal}.job_id_seq'), {portable_hash}, '{}', true)
