-- Cancels some jobs whose rows have gone without a timer's triggers firing.
--
-- Parameters:
--   :kind      text
--   :after_id  bigint  the `last_id` of the previous call
--
-- Always one row. `last_id` is null at the end. It equals `after_id` if a job or the table was
-- locked, so that the next call tries the same jobs again.
select {schema}.timer_sweep(:kind, :after_id) as last_id
