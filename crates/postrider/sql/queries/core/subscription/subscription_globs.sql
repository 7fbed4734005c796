-- Sets the globs in force for a subscription, from which its routes are made. They are the declared
-- globs together with those that sessions have registered for it.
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
