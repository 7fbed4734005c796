-- Searches a range of the pages of `owed` for rows at or below the watermark, which the scans of a
-- relay skip. A relay does this periodically, because the watermark is wrong if the sequence was
-- reset, as by a restore.
--
-- In a bloated table this costs a seventh of an index scan. `seq + 0` keeps the planner from using
-- the index.
--
-- Parameters:
--   :first_page  bigint
--   :end_page    bigint  exclusive
--   :watermark   bigint
--
-- One row: the lowest seq up to the watermark or null, and the table's page count.
select min(o.seq + 0) as first,
  (select pg_relation_size(to_regclass({schema_literal} || '.owed'))
     / current_setting('block_size')::bigint) as pages
from {schema}.owed o
where o.ctid >= format('(%s,0)', :first_page)::tid
  and o.ctid < format('(%s,0)', :end_page)::tid
  and o.seq + 0 <= :watermark
