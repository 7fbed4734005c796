-- Tells backpressure and replays about steps: whether a job has one that has not finished, such as
-- a sleep or a wait.
--
-- Takes:
--   {job}  a row with `id`
--
-- Gives a subquery that is true, or else null. Its limit keeps `job_step` from being joined.
(select true from {schema}.job_step s where s.job_id = {job}.id and s.finished_at is null limit 1)
