-- Tells what adopting a table would do.
--
-- Parameters:
--   :table    text   the table's name
--   :mapping  jsonb  the part of the mapping that the caller gave
--
-- Always one row. The function `adopt_plan` describes most columns, and `parts` tells what would
-- become of the table's columns and constraints. `may_repeat_ids` says that another installation
-- could derive the same event ids from its own rows; see `functions/adoption/adopt_ids.sql`.
select p.*,
  {schema}.adopt_plan_parts(:table::text::regclass, :mapping) as parts,

  -- Ids may repeat if three things are true. First, this database has no name that goes into its
  -- event ids: neither the setting `installation`, nor a name in a fleet.
  (select s.installation = '' from {schema}.setting s)
    and not {has_fleet_name}
    and (
      select
        -- Second, the id of a row comes from a numeric column.
        count(*) filter (
          where strpos(p.mapping ->> 'id', '{' || a.attname || '}') > 0
            and a.atttypid = any('{int2,int4,int8,numeric}'::regtype[])) > 0
        -- Third, a row's time is not precise enough to tell databases apart: it comes from no
        -- timestamp column with at least three decimals. `atttypmod` is the number of decimals, or
        -- -1 for the default of six.
        and count(*) filter (
          where strpos(p.mapping ->> 'time', '{' || a.attname || '}') > 0
            and a.atttypid = any('{timestamp,timestamptz}'::regtype[])
            and a.atttypmod not between 0 and 2) = 0
      from pg_attribute a
      where a.attrelid = :table::text::regclass and not a.attisdropped
    ) as may_repeat_ids
from {schema}.adopt_plan(:table::text::regclass, :mapping) p
