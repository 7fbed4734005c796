-- Tells waits about incoming webhooks: whether any source exists.
--
-- Gives a condition.
exists (select from {schema}.source)
