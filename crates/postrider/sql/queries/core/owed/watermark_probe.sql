-- Step one of advancing the watermark: the newest sequence number drawn. Runs as a separate
-- statement before watermark_snapshot, so every writer with a lower number already has its
-- transaction id. An unused sequence reports its first number as its last, although none was drawn.
--
-- Always one row.
select last_value - (not is_called)::integer as seq from {schema}.event_seq
