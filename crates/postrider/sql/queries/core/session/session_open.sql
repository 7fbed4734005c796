-- Opens a session.
--
-- Parameters:
--   :id              uuid
--   :name            text
--   :version         text     the release of the program
--   :runs_relay      boolean
--   :lease_us        bigint   the time until the session expires, unless it is renewed
--   :master_key_ids  text[]   the ids of the master keys that the process has
--   :host            text
--   :sinks           text[]   the kinds of sinks that the process has
--   :is_piped        boolean  whether its handlers run in the parent of `postrider pipe`
--
-- Index: session_pkey.
-- Always one row: when the session was opened, and when the server was started.
insert into {schema}.session (
  id, name, version, runs_relay, started_at, expires_at, master_key_ids, host, sinks, is_piped)
values (
  :id, left(:name, 255), :version, :runs_relay, clock_timestamp(),
  clock_timestamp() + :lease_us * interval '1 microsecond', :master_key_ids, left(:host, 255),
  :sinks, :is_piped)
returning started_at as at, pg_postmaster_start_time() as server_started_at
