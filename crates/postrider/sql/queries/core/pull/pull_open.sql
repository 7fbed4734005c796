-- Opens the session of a pull or of a worker, and registers what a worker handles. A *pull* is one
-- request of a client for jobs. A *worker* is here a client that keeps a session across its pulls.
--
-- Parameters:
--   :id                uuid       of the new session
--   :name              text
--   :pull_version      text       what the column `session.version` has for a pull
--   :lease_us          bigint     the time until the session expires
--   :worker            uuid       the worker's session, which is `:id` when that is being opened;
--                                 null for a pull without a worker
--   :client            text       the worker's package, or null
--   :subscription_ids  integer[]  what the worker handles
--
-- Index: session_pkey.
with opened as (
  insert into {schema}.session (
    id, name, version, runs_relay, started_at, expires_at, worker_id, client)
  values (
    :id, left(:name, 255), :pull_version, false, clock_timestamp(),
    clock_timestamp() + :lease_us * interval '1 microsecond', :worker, :client)
  returning id
)

insert into {schema}.registration (session_id, subscription_id, globs)
select distinct o.id, h.id, '{}'::text[]
from opened o
cross join unnest(:subscription_ids::integer[]) h(id)
