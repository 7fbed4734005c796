-- Records events of which some are copies, and returns their ids, joined by commas. A copy is an
-- event that Postrider has printed; see `functions/core/recording/record_copies.sql`.
--
-- Parameters:
--   :events      text  a JSON array
--   :are_copies  text  a literal of a boolean array, with an element for each event
select array_to_string({schema}.record_copies(:events::jsonb, :are_copies::boolean[]), ',')
