-- Opens the session of a pull or of a worker, and registers what a worker handles.
-- $1 id, $2 name, $3 the `version` of pull sessions, $4 lease in microseconds, $5 worker or null,
-- $6 the worker's package or null, $7 subscriptions. Index: session_pkey.
with opened as (
  insert into {schema}.session (id, name, version, runs_relay, started_at, expires_at, worker_id, client)
  values ($1, left($2, 255), $3, false, clock_timestamp(), clock_timestamp() + $4 * interval '1 microsecond', $5, $6)
  returning id
)
insert into {schema}.registration (session_id, subscription_id, globs)
select distinct o.id, h.id, '{}'::text[] from opened o cross join unnest($7::integer[]) h(id)
