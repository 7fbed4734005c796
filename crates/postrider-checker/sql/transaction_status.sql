-- For each transaction id in order: its status, and the server's start, before which the id may
-- have meant another transaction. The status is null for an id that is too old or has not ended.
select case when x.id::text::xid8 < pg_snapshot_xmax(pg_current_snapshot())
    then pg_xact_status(x.id::text::xid8) end,
  (extract(epoch from pg_postmaster_start_time()) * 1000000)::bigint
from unnest(array[{xids}]::numeric[]) with ordinality x(id, place)
order by x.place;
