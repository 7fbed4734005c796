-- Makes a chunk of the jobs that are held for a difference due. Unless `:allows` is true, they stay
-- held and are only checked again.
--
-- Parameters:
--   :ids            bigint[]   the jobs, or null for all
--   :subscriptions  integer[]  only jobs of these, or null for any
--   :allows         boolean    whether to accept their differences
--   :after_id       bigint     the `last` of the previous chunk
--
-- Index: job_step_held. Always one row: the number of `jobs`, and `last`, which is null after the
-- last chunk.
select * from {schema}.release_held_jobs(
  :ids, :subscriptions, :allows, :after_id, :clock_shift * interval '1 microsecond')
