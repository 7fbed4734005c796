-- What a watch is declared with.
--
-- Parameters:
--   :table       text
--   :event_type  text
--   :subject     text     a template over the columns
--   :columns     text[]   those whose changes cause an event, or null for all
--   :include     text     the values that the event carries: `none`, `new`, `old` or `both`
--   :key         text     a template, or null
--   :tenant      text     a template
--   :named_only  boolean  whether to examine only updates that name a watched column
--   :tombstones  boolean  whether to record tombstones, or null to keep what the watch has
--
-- Gives the arguments of the functions `declare_watch` and `declare_watch_preview`.
:table::text::regclass, :event_type, :subject, :columns, :include, :key, :tenant, :named_only,
:tombstones
