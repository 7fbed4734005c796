-- Makes a running job a held job, because this run has a difference from the job's record. Returns
-- the time until the job runs again, to check whether the difference is still there.
--
-- Parameters:
--   :job_id      bigint
--   :token       bigint  of the job's lease
--   :difference  jsonb
--
-- Always one row.
select (extract(epoch from {schema}.hold_for_difference(
  :job_id, :token, :difference, :clock_shift * interval '1 microsecond')) * 1000000)::bigint
  as delay_us
