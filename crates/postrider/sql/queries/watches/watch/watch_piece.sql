-- Records the next piece of a snapshot. Only the commit of the last piece waits for the disk,
-- because a piece's rows would stay locked during that wait. A crash can undo a piece only together
-- with its position, and before any of its events was delivered.
--
-- Parameters:
--   :table       text
--   :event_type  text
--
-- Always one row, whose `progress` has a `finished_at` after the last piece.
select to_jsonb(p) as progress,
  case when p.finished_at is null then set_config('synchronous_commit', 'off', true) end
from {schema}.snapshot_piece(:table::text::regclass, :event_type) p
