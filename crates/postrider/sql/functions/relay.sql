-- Shares the routing lock for the rest of the transaction, and returns whether the calling
-- statement saw the latest routing version. Returns false if a change is in progress or committed
-- after the statement began, and above READ COMMITTED, where a change cannot be detected.
create or replace function {schema}.share_routing(seen bigint) returns boolean
  language plpgsql as $$
begin
  if not pg_try_advisory_xact_lock_shared({routing_key})
     or current_setting('transaction_isolation') <> 'read committed' then
    return false;
  end if;
  -- A separate statement takes a fresh snapshot.
  return seen = (select r.version from {schema}.routing r);
end
$$;
