-- What the statements of version 0.3.0 call to claim from a batched subscription with order.
-- `claim_batches` and `key_hashes_of_events` have the owner's rights, because they call newer
-- functions that the role of a 0.3.0 engine may not call.

-- Claims as `claim_by_key` does, and ignores `may_follow` and `has_room`. So a key's next jobs
-- start only after its current lease has ended, which slows a pipelined sink of version 0.3.0.
-- Claims nothing from a stream that has an owner.
create or replace function {schema}.claim_batches(
  session uuid, subscription integer, most integer, surplus integer, takes_runs boolean,
  is_sink boolean, since timestamptz, at timestamptz, may_follow bigint[] default '{}',
  has_room boolean default false, out lease_token bigint, out next_turn_at timestamptz)
  language sql security definer set search_path = pg_catalog, pg_temp as $$
  select *
  from {schema}.claim_by_key(session, subscription, most, surplus, takes_runs, is_sink, since, at)
$$;

-- Returns the hash by which version 0.3.0 tells the keys of a lease apart, and which its fan-outs
-- store. It is the lower 31 bits of the id of the key's lane.
create or replace function {schema}.key_hash(subscription_id integer, tenant text, key text)
  returns integer language sql immutable as $$
  select (hashtextextended(coalesce(key, ''), hashtextextended(tenant, subscription_id))
    & 2147483647)::integer
$$;

-- Returns the `key_hash` of each of these events.
create or replace function {schema}.key_hashes_of_events(
  subscription integer, seqs bigint[], times timestamptz[])
  returns integer[] language sql stable security definer set search_path = pg_catalog, pg_temp as $$
  select array(
    select (k.lane & 2147483647)::integer
    from unnest({schema}.key_lanes_of_events(subscription, seqs, times)) k(lane))
$$;
