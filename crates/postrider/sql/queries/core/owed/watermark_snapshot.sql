-- Reads which transactions are running, and so may still commit events. That is the second step of
-- advancing the watermark. `watermark_probe` is the first.
--
-- Parameters:
--   :watermark  bigint  the current one
--
-- Index: owed_pkey from the watermark.
--
-- Always one row:
--   next_id       the next transaction id. An id plus its `age` yields that, without consuming one.
--   oldest_id     the oldest running transaction
--   ended_before  one past the newest *finished* transaction. That is not the next id, because a
--                 running writer may have a higher one.
--   running       the running transactions below `ended_before`
--   oldest_owed   the lowest visible owed event above the watermark, locked or not
select pg_snapshot_xmin(s)::text::bigint + age(pg_snapshot_xmin(s)::xid) as next_id,
  pg_snapshot_xmin(s)::text::bigint as oldest_id,
  pg_snapshot_xmax(s)::text::bigint as ended_before,
  array(select r::text::bigint from pg_snapshot_xip(s) r) as running,
  (select min(o.seq) from {schema}.owed o where o.seq > :watermark) as oldest_owed
from pg_current_snapshot() s
