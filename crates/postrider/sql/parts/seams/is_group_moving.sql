-- Tells groups about moves: whether a group's tenant is being moved, so that the group may have
-- members in another database.
--
-- Takes:
--   {job_group}  a row of `job_group`
--
-- Gives a condition.
exists (
  select
  from {schema}.tenant_move m
  where m.finished_at is null and {schema}.tenant_moves({job_group}.tenant, m.tenant, m.shard))
