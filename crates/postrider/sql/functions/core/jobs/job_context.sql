-- The idempotency key of a job. A handler can pass it to another system, which then recognizes a
-- repeated request. A retry keeps the key, but a debounce or a timer that changes the job can give
-- it a new one.
--
-- The part `kept_columns` takes the stored key along when a job ends or is retried.

-- Returns the idempotency key of a job, or null for one that a fan-out created, whose event
-- identifies it.
--
-- An enqueued job has a random key, which is `stored`. A job of a replay, and one that an older
-- program created, has none, so its key is a hash of `created_at` and `id`. Whatever changes either
-- column must store the key first. The planner inlines this function.
create or replace function {schema}.job_idempotency_key(
  stored uuid, origin {schema}.job_origin, id bigint, created_at timestamptz)
  returns uuid language sql stable as $$
  -- Makes a UUID of the hash's first 16 bytes. Setting the bytes 6 and 8 to 128 (0x80) gives it the
  -- version 8, which is for custom UUIDs, and the standard variant.
  select coalesce(stored, case when origin <> 'fanout' then encode(
    set_byte(set_byte(substr(sha256(timestamptz_send(created_at) || int8send(id)), 1, 16), 6, 128),
      8, 128),
    'hex')::uuid end)
$$;
