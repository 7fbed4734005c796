-- A job's context: its headers and its idempotency key.
--
-- The part `kept_columns` takes them along when a job ends or is retried. Two triggers do the same
-- for the statements of version 0.1.1, which knows neither column.

-- Returns the key of a job, or null for one that a fan-out created, whose event identifies it.
--
-- A job that is enqueued gets a random key. A replay, and a job that an older program created,
-- store none, and their time and id stand in. Whatever changes one of these must store the key
-- first. The planner inlines this function.
create or replace function {schema}.job_idempotency_key(
  stored uuid, origin {schema}.job_origin, id bigint, created_at timestamptz)
  returns uuid language sql stable as $$
  -- The bytes 0x80 are the version and the variant of a custom UUID.
  select coalesce(stored, case when origin <> 'fanout' then encode(
    set_byte(set_byte(substr(sha256(timestamptz_send(created_at) || int8send(id)), 1, 16), 6, 128),
      8, 128),
    'hex')::uuid end)
$$;

-- Copies the context of a job that the same statement moves to the history. The function must be
-- stable: it then uses that statement's snapshot, in which the job's row is not yet deleted.
create or replace function {schema}.carry_job_context() returns trigger
  language plpgsql stable security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
begin
  select j.idempotency_key, j.headers into new.idempotency_key, new.headers
  from {schema}.job j where j.id = new.id;
  return new;
end
$$;

-- Copies the context back, if the statement that deleted the history was a retry.
create or replace function {schema}.restore_job_context() returns trigger
  language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
begin
  update {schema}.job j set idempotency_key = old.idempotency_key, headers = old.headers
    where j.id = old.id;
  return null;
end
$$;
