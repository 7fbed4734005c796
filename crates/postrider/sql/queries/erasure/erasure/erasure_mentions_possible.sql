-- Tells whether `erasure_mentions` has a name to search for. The parameters say whose data is
-- erased. A name is the subject, the payload's value if it has only one, or a tenant that is
-- deleted. Numbers and names under four characters do not count.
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
