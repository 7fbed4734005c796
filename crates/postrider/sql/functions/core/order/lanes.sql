-- The ids of lanes. A lane limits or orders the jobs of one key, one tenant or a whole
-- subscription, as `subscription.lane_by` says. Writers compute its id, and never touch its row.

-- Returns the id of the lane that the keys of a batched subscription share; see `key_lanes.sql`.
-- The shift keeps it apart from the id that `lane_of` gives to the lane of a whole subscription.
create or replace function {schema}.shared_lane(subscription_id integer) returns bigint
  language sql immutable as $$
  select subscription_id::bigint << 32
$$;

-- Returns a new job's lane id, derived from its subscription and `lane_by` value, or null without
-- lanes. No lookup is needed, so a job can join a lane that does not exist yet. Keys whose hashes
-- collide (1 in 2^64) share a lane, which breaks no guarantee.
create or replace function {schema}.lane_of(
  subscription_id integer, lane_by text, tenant text, key text, is_batched boolean) returns bigint
  language sql immutable as $$
  select case lane_by
    when 'key' then case
      when is_batched then {schema}.shared_lane(subscription_id)
      else hashtextextended(coalesce(key, ''), hashtextextended(tenant, subscription_id))
    end
    when 'tenant' then hashtextextended(tenant, subscription_id)
    when 'subscription' then subscription_id
  end
$$;

-- Returns whether a subscription's keys share a lane, as they do if it is batched.
create or replace function {schema}.shares_lanes(subscription_id integer) returns boolean
  language plpgsql stable cost 1 as $$
begin
  return exists (select from {schema}.subscription s
    where s.id = subscription_id and s.batch_max is not null and s.lane_by = 'key');
end
$$;

-- Like the `lane_of` above with `is_batched` false, so it never returns a shared lane. Even in a
-- batched subscription, it is a key's own lane that is held, and that gets the key's retried jobs.
create or replace function {schema}.lane_of(
  subscription_id integer, lane_by text, tenant text, key text) returns bigint
  language sql immutable as $$
  select {schema}.lane_of(subscription_id, lane_by, tenant, key, false)
$$;

-- Public API: locks a key until the transaction ends, and returns the key. Use it in writers that
-- do not already serialise on a row: `record(..., key => lock_key('account:7'))` numbers the event
-- after taking the lock, so the key's events are in commit order. Lock multiple keys in a
-- consistent order to avoid deadlocks.
create or replace function {schema}.lock_key(key text, tenant text default '') returns text
  language plpgsql set search_path = pg_catalog, pg_temp as $$
begin
  perform pg_advisory_xact_lock(hashtextextended(key, hashtextextended(tenant, 7)));
  return key;
end
$$;
