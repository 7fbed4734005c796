-- The options with which a job is enqueued, except its headers. Null stands for the default.
--
-- Parameters:
--   :kind           text
--   :arguments      text  JSON
--   :run_at         text
--   :delay          text
--   :priority       text
--   :max_attempts   text
--   :tenant         text
--   :key            text
--   :unique_by      text  an array literal
--   :unique_states  text  an array literal
--   :unique_for     text
--   :debounce       text
--   :debounce_max   text
--
-- Gives the first arguments of the function `enqueue`.
:kind, :arguments::jsonb, :run_at::timestamptz, :delay::interval,
:priority, :max_attempts::integer, :tenant, :key,
:unique_by::text[], coalesce(:unique_states::text[], '{pending}'), :unique_for::interval,
:debounce::interval, :debounce_max::interval
