-- Makes a chunk of held jobs due.
--
-- Parameters:
--   :ids            bigint[]   the jobs, or null for all
--   :subscriptions  integer[]  only jobs of these, or null for any
--   :allows         boolean    whether to accept their differences
--   :after_id       bigint     the `last` of the previous chunk
--
-- Index: job_step_held. Always one row.
select * from {schema}.release_held_jobs(
  :ids, :subscriptions, :allows, :after_id, :clock_shift * interval '1 microsecond')
