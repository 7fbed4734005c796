-- Reads a lease's jobs and payloads after the claim or fan-out has committed, so that a slow client
-- holds no locks. TOASTed or compressed payloads may be large; they are returned as null and read
-- by `lease_payloads`.
-- $1 token, $2 whether to include policies, which a claim has already returned.
-- Indexes: lease_pkey, job_pkey, event_is_one of the day's partition. A missing job was rescued.
select j.id, j.subscription_id, j.attempt, j.extra_attempts, j.attempts_before, j.lease_token, j.origin::text as origin,
  j.priority, j.due_at, j.started_at, j.lane_id, j.place, j.crashes, j.key as job_key,
  e.id as event_id, e.seq, coalesce(e.tenant, j.tenant) as tenant, e.type, e.subject,
  coalesce(e.key, j.key) as key, e.occurred_at, e.content_type, coalesce(e.headers, j.headers) as headers, j.tick_at,
  {schema}.job_idempotency_key(j.idempotency_key, j.origin, j.id, j.created_at) as idempotency_key,
  case when pg_column_size(e.data) <= 2000 and pg_column_compression(e.data) is null then e.data end as data,
  case when pg_column_size(e.body) <= 2000 and pg_column_compression(e.body) is null then e.body end as body,
  case when pg_column_size(j.arguments) <= 2000 and pg_column_compression(j.arguments) is null
    then j.arguments end as arguments,
  s.max_attempts, s.backoff, s.timeout_ms
