-- Tells timers about moves: how to cancel a job that is still on its way from another database. A
-- claim without states asks `tenant_pass_drop_duplicates` to cancel the job once it has arrived.
--
-- Takes:
--   {portable_hash}  that of the job's unique key
--
-- Gives an insert.
insert into {schema}.tenant_move_claim (job_id, portable_hash, states, replaces)
values (nextval('{schema_in_literal}.job_id_seq'), {portable_hash}, '{}', true)
