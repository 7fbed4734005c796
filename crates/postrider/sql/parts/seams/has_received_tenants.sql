-- Tells timers about moves: whether any tenant has moved to this database, or is moving to it.
--
-- Gives a condition.
exists (select from {schema}.tenant_move m where m.is_target)
