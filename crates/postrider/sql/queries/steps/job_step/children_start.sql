-- Enqueues some of a step's children.
--
-- Parameters:
--   :job_id       bigint
--   :token        bigint   of the job's lease
--   :name         text     of the step
--   :jobs         jsonb    as for `enqueue_many`
--   :first_place  integer  the index of the first of these jobs among all children
--   :is_detached  boolean  whether they go on when the parent is cancelled
--   :digests      bytea    by which later runs recognize the children; given with the first part
--
-- Always one row, which is false if an earlier run has started them.
select {schema}.start_children(
  :job_id, :token, :name, :jobs, :first_place, :is_detached,
  :clock_shift * interval '1 microsecond', :digests) as are_new
