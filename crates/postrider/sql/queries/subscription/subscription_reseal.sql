-- Puts settings with other seals in the place of those that were not changed meanwhile. $1 id, $2 the
-- settings that were there, $3 the new ones. No row: they were changed. Index: subscription_pkey.
update {schema}.subscription s set settings = $3 where s.id = $1 and s.settings = $2 returning s.id
