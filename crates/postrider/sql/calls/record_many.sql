-- Records several events, and returns their ids, joined by commas.
--
-- Parameters:
--   :events  text  a JSON array
select array_to_string({schema}.record_many(:events::jsonb), ',')
