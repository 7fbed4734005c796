-- Tells waits about incoming webhooks: whether a type or glob can match the events of an existing
-- source. It can if it names that source, or has a wildcard in the place of the name.
--
-- Takes:
--   {type}         the type or glob
--   {source_name}  its segment after `incoming.`, or null
--
-- Gives a condition.
exists (
  select
  from {schema}.source s
  where s.name = {source_name} or {source_name} like '*%' or {type} = 'incoming.**')
