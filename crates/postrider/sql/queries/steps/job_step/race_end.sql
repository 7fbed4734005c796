-- Stores the winner of a race, and ends the waits of its losers.
--
-- Parameters:
--   :job_id       bigint
--   :token        bigint  of the job's lease
--   :name         text    of the race
--   :output       jsonb   which names the winner
--   :duration_us  bigint  of the race in this run
--   :losers       text[]  the steps at which the other branches stand
--
-- Always one row.
select {schema}.end_race(
  :job_id, :token, :name, :output, :duration_us * interval '1 microsecond', :losers)
