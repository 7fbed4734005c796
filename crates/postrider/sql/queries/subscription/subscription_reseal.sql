-- Replaces settings with their resealed form. $1 id, $2 old settings, $3 new settings.
-- Index: subscription_pkey. No row: the settings changed meanwhile.
update {schema}.subscription s set settings = $3 where s.id = $1 and s.settings = $2 returning s.id
