-- Step two of advancing the watermark: the next transaction id, the snapshot's bounds and running
-- ids, and the lowest visible owed event, locked or not. The snapshot's upper bound is not the next
-- id: it is one past the newest *finished* transaction, and a running writer may have a higher id.
-- `age` counts from the next id without consuming an id.
--
-- Parameters:
--   :watermark  bigint  the current one
--
-- Index: owed_pkey from the watermark.
select pg_snapshot_xmin(s)::text::bigint + age(pg_snapshot_xmin(s)::xid) as next_id,
  pg_snapshot_xmin(s)::text::bigint as oldest_id,
  pg_snapshot_xmax(s)::text::bigint as ended_before,
  array(select r::text::bigint from pg_snapshot_xip(s) r) as running,
  (select min(o.seq) from {schema}.owed o where o.seq > :watermark) as oldest_owed
from pg_current_snapshot() s
