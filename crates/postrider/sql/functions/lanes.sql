-- Returns a job's lane id, derived from its subscription and `lane_by` value, or null without
-- lanes. No lookup is needed, so a job can join a lane that does not exist yet. Keys whose hashes
-- collide (1 in 2^64) share a lane, which breaks no guarantee.
create or replace function {schema}.lane_of(
  subscription_id integer, lane_by text, tenant text, key text) returns bigint
  language sql immutable as $$
  select case lane_by
    when 'key' then hashtextextended(coalesce(key, ''), hashtextextended(tenant, subscription_id))
    when 'tenant' then hashtextextended(tenant, subscription_id)
    when 'subscription' then subscription_id end
$$;

-- Locks a key until the transaction ends, and returns the key. For writers that do not already
-- serialise on a row: `record(..., key => lock_key('account:7'))` numbers the event after taking
-- the lock, so the key's events are in commit order. Lock multiple keys in a consistent order to
-- avoid deadlocks.
create or replace function {schema}.lock_key(key text, tenant text default '') returns text
  language plpgsql set search_path = pg_catalog, pg_temp as $$
begin
  perform pg_advisory_xact_lock(hashtextextended($1, hashtextextended($2, 7)));
  return $1;
end
$$;
