-- Whether a selection has a name that the search for mentions can use.
--
-- Parameters:
--   :tenant   text
--   :subject  text
--   :payload  text     the JSON that selects events by their data, or null
--   :deletes  boolean  whether the erasure deletes events, rather than clearing them
--
-- Reads no table. Always one row.
select {schema}.mention_pattern(
  jsonb_strip_nulls(
    jsonb_build_object('tenant', :tenant, 'subject', :subject, 'delete', :deletes))
  || case when :payload is null then '{}' else jsonb_build_object('payload', :payload::jsonb) end
) is not null as has_name
