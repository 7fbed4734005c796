-- Reads a range of pages of `owed`. In a bloated table this costs a seventh of an index scan.
-- $1 first page, $2 end page (exclusive), $3 watermark.
-- One row: the lowest seq up to the watermark or null, and the table's page count.
select min(o.seq + 0) as first, (
    select pg_relation_size(to_regclass({schema_literal} || '.owed'))
      / current_setting('block_size')::bigint) as pages
from {schema}.owed o
where o.ctid >= format('(%s,0)', $1)::tid and o.ctid < format('(%s,0)', $2)::tid
  and o.seq + 0 <= $3
