-- Cancels a group.
--
-- Parameters:
--   :id  bigint
--
-- Index: job_group_pkey. No row: there is no such group. Otherwise the outcome of `cancel_group`,
-- such as 'cancelled' or 'already_finished'.
select {schema}.cancel_group(g.name, g.tenant) as outcome from {schema}.job_group g where g.id = :id
