-- Builds the row of a replay that starts now, without storing it. Its routing version is the next
-- one, so it covers the events that have been fanned out so far.
--
-- Takes:
--   {columns}  a jsonb object with the columns of `replay` that the caller sets
--
-- Gives the CTE `new`, whose one row has the replay in the column `r`.
new as materialized (
  select jsonb_populate_record(
    null::{schema}.replay,
    jsonb_build_object(
      'phase', 'counting',
      'events', 0,
      'after_seq', coalesce(({columns} ->> 'since_seq')::bigint - 1, 0),
      'last_seq', (select s.last_value from {schema}.event_seq s),
      'routing_version', (select o.version + 1 from {schema}.routing o)
    ) || {columns}) as r
)
