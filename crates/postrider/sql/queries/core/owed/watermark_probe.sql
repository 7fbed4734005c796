-- Reads the newest seq that was drawn. That is the first step of advancing the watermark; see
-- `src/engine/relay/watermark.rs`. `watermark_snapshot` is the second step. They are separate
-- statements, so that every writer with a seq up to this one has its transaction id by then.
--
-- An unused sequence reports its first number as `last_value`, although none was drawn. Its
-- `is_called` is then false.
--
-- Always one row.
select last_value - (not is_called)::integer as seq from {schema}.event_seq
