-- What a program or an operator declares about a subscription or a job kind.
--
-- Parameters:
--   :globs             text[]    the declared globs
--   :tenant            text      the only tenant whose events it gets, or null
--   :filter            text      a JSON path, or null
--   :sink              text
--   :coalesces         boolean
--   :queue             text
--   :max_attempts      integer
--   :backoff           jsonb
--   :timeout_ms        bigint
--   :priority          smallint
--   :version           integer   the declaration's version; a lower one changes nothing
--   :lane_by           text      what divides its jobs into lanes, or null
--   :lane_running_max  integer   the most jobs that run at once in a lane
--   :lane_on_failure   text      the failure policy of ordered lanes, or null for unordered ones
--   :lane_rate_jobs    integer   the most jobs that start in a lane within `lane_rate_per_ms`
--   :lane_rate_per_ms  bigint
--   :settings          jsonb     the sink's settings, whose secrets are encrypted
--   :custom_sink       text      the name of a custom sink, or null
--   :batch_max         integer   the most events in a batch, or null
--   :is_pipelined      boolean   whether a claim takes several jobs of a key
--   :discard_event     text      the type of event to record when a job is discarded, or null
--   :cancel_event      text      the same for a cancelled job
--
-- Gives a query of one row, with a column for each parameter. `is_pipelined` is true or null, which
-- is how `subscription` stores it.
select :globs as globs, :tenant as tenant, :filter::jsonpath as filter, :sink as sink,
  :coalesces as coalesces, :queue as queue, :max_attempts as max_attempts, :backoff as backoff,
  :timeout_ms as timeout_ms, :priority as priority, :version as version, :lane_by as lane_by,
  :lane_running_max as lane_running_max, :lane_on_failure as lane_on_failure,
  :lane_rate_jobs as lane_rate_jobs, :lane_rate_per_ms as lane_rate_per_ms, :settings as settings,
  :custom_sink as custom_sink, :batch_max as batch_max, :discard_event as discard_event,
  :cancel_event as cancel_event, nullif(:is_pipelined, false) as is_pipelined
