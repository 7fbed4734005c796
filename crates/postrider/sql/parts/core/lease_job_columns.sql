-- The columns that the engine reads of a leased job. It reads them after the claim or fan-out has
-- committed, so that a slow client holds no locks. A payload that is compressed or has over 2,000
-- bytes may be large. It is null here, and `lease_payloads` reads it.
--
-- Takes:
--   {job}                 the alias of a row of `job`
--   {event}               the alias of its event, whose columns may be null
--   {subscription}        the alias of its subscription, whose columns may be null
--   {with_large} = false  whether to read a payload of any size
--
-- Gives a select list. `is_expired` says that the job was claimed at or after its deadline to
-- start, and is null if it has none.
{job}.id, {job}.subscription_id, {job}.attempt, {job}.extra_attempts, {job}.attempts_before,
{job}.lease_token, {job}.origin::text as origin, {job}.priority, {job}.due_at, {job}.started_at,
{job}.lane_id, {job}.place, {job}.crashes, {job}.key as job_key,
{event}.id as event_id, {event}.seq,
coalesce({event}.tenant, {job}.tenant) as tenant,
{event}.type, {event}.subject,
coalesce({event}.key, {job}.key) as key,
{event}.occurred_at, {event}.content_type,
coalesce({event}.headers, {job}.headers) as headers,
{job}.tick_at, {job}.debounced_at, {job}.created_at,
{job}.start_by <= {job}.started_at as is_expired,
{job_versions(job => {job})} as versions,
{schema}.job_idempotency_key({job}.idempotency_key, {job}.origin, {job}.id, {job}.created_at)
  as idempotency_key,
case
  when {with_large}
    or pg_column_size({event}.data) <= 2000 and pg_column_compression({event}.data) is null
    then {event}.data
end as data,
case
  when {with_large}
    or pg_column_size({event}.body) <= 2000 and pg_column_compression({event}.body) is null
    then {event}.body
end as body,
case
  when {with_large}
    or pg_column_size({job}.arguments) <= 2000 and pg_column_compression({job}.arguments) is null
    then {job}.arguments
end as arguments,
{subscription}.max_attempts, {subscription}.backoff, {subscription}.timeout_ms,
{subscription}.former_names
