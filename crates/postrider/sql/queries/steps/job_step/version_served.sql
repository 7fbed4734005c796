-- Decides whether a live process could run a job with some workflow version or a higher one.
--
-- Parameters:
--   :job_id   bigint   of a job that has steps, and so a row of its own
--   :version  integer  the lowest workflow version that would do
--
-- Indexes: job_pkey, session_live and a_session_registers_once. Always one row.
select (
  select {has_worker_of_version(subscription => j.subscription_id, version => :version)}
  from {schema}.job j
  where j.id = :job_id) is true as is_served
