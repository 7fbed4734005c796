-- Replaces a subscription's settings with the same ones, whose secrets have been encrypted anew
-- with the current master key.
--
-- Parameters:
--   :id            integer
--   :old_settings  jsonb    the settings as they were read
--   :new_settings  jsonb
--
-- Index: subscription_pkey. No row: the settings changed meanwhile.
update {schema}.subscription s
set settings = :new_settings
where s.id = :id and s.settings = :old_settings
returning s.id
