-- What a relay relies on: that its routes are current, and where its scan of `owed` may start.
--
-- A change of types, subscriptions or routes takes the *routing lock* exclusively, and raises the
-- *routing version*. A fan-out shares that lock, so that the routes stay as it has read them.

-- Tries to share the routing lock for the rest of the transaction. Returns whether the calling
-- statement may trust the routes in its snapshot, whose routing version is `seen`. It may not:
--
-- - while a change is in progress, so that the lock cannot be had;
-- - if a change has committed since the statement began;
-- - above READ COMMITTED, where such a change cannot be detected.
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

-- Returns the checkpoint that a relay has saved last, in the column `session.floor`, or null. It
-- lets a scan of `owed` start above the deleted rows, and still miss no event that commits late.
--
-- The array is `{watermark, xid, bound, xid, bound, ...}`. Nothing was owed up to the *watermark*.
-- Each pair is a transaction that was running for long, and a lower bound for the seqs of its
-- events. So `{900, 5012, 850}` says that nothing is owed up to the seq 900, but that rows above
-- 850 may appear once the transaction 5012 has finished.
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

-- Returns a `seq` up to which the calling statement sees no owed event. That is the lowest of the
-- checkpoint's watermark and the bounds of those of its transactions that have finished since.
-- Without a checkpoint it is 0.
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
