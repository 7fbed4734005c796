-- What a relay relies on: that its routes are current, and where its scan of `owed` may start.

-- Shares the routing lock for the rest of the transaction, and returns whether `seen`, the routing
-- version that the calling statement saw, is the latest. Returns false if a change is in progress
-- or committed after the statement began, and above READ COMMITTED, where a change cannot be
-- detected.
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

-- Returns the checkpoint that a relay has saved last, in the column `session.floor`.
--
-- The array is `{watermark, xid, bound, xid, bound, ...}`. Nothing was owed up to the *watermark*.
-- Each pair is a transaction that was running for long, and a lower bound for the seqs of its
-- events. Once that transaction finishes, owed rows may appear above its bound.
--
-- A checkpoint is written after the facts that it describes, so it is valid in a copy of the
-- database too.
create or replace function {schema}.relay_checkpoint() returns bigint[]
  language plpgsql stable as $$
begin
  return coalesce(
    (select s.floor from {schema}.session s
     where s.ended_at is null and s.floor is not null
     order by s.expires_at desc limit 1),
    -- If no relay is running, the checkpoint of an ended session serves.
    (select s.floor from {schema}.session s
     where s.floor is not null
     order by s.expires_at desc limit 1));
end
$$;

-- Returns a `seq` up to which the calling statement sees no owed event. That is the checkpoint's
-- watermark, or the lower bound of one of its transactions that has finished since.
create or replace function {schema}.relay_watermark() returns bigint language plpgsql stable as $$
declare
  saved bigint[] := {schema}.relay_checkpoint();
begin
  return coalesce(
    least(saved[1], (
      select min(saved[xid_at + 1])
      from generate_series(2, cardinality(saved), 2) xid_at
      where pg_visible_in_snapshot(saved[xid_at]::text::xid8, pg_current_snapshot()))),
    0);
end
$$;
