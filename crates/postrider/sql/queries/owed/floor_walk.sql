-- Reads some pages of `owed` in the order of the table: where deleted marks cannot be removed, that
-- costs a seventh of a walk along the index. $1 first page, $2 page after the last, $3 the floor.
-- One row: the smallest mark up to the floor, null when there is none, and how many pages there are.
select min(o.seq + 0) as first, (
    select pg_relation_size(to_regclass({schema_literal} || '.owed'))
      / current_setting('block_size')::bigint) as pages
from {schema}.owed o
where o.ctid >= format('(%s,0)', $1)::tid and o.ctid < format('(%s,0)', $2)::tid
  and o.seq + 0 <= $3
