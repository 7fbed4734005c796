-- Deletes a rule. The caller holds the routing lock exclusively. $1 glob. No row: no such rule.
delete from {schema}.retention_rule r where r.glob = $1 returning r.glob
