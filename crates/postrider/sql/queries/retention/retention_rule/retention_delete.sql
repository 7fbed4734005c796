-- Deletes a rule. The caller holds the routing lock exclusively.
--
-- Parameters:
--   :glob  text
--
-- No row: no such rule.
delete from {schema}.retention_rule r where r.glob = :glob returning r.glob
