-- Sets the globs in force for a subscription.
--
-- Parameters:
--   :id     integer
--   :globs  text[]
--
-- Index: subscription_pkey. No row: it had these globs already.
update {schema}.subscription s
set globs = :globs
where s.id = :id and s.globs is distinct from :globs
returning s.id
