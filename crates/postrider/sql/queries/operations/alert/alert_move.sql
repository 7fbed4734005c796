-- Finds the unfinished move of a tenant.
--
-- Index: one_move_at_a_time. No row: there is none.
select m.tenant, m.source, m.target,
  (extract(epoch from {now} - m.started_at) * 1000)::bigint as lasts_ms
from {schema}.tenant_move m
where m.finished_at is null
