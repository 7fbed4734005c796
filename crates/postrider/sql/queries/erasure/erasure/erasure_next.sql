-- Runs the next chunk of an erasure; see `erase.sql`. The function locks all partitions
-- of these tables, which are named here for `store/admission.rs`:
-- {schema}.event, {schema}.fanout, {schema}.job_history, {schema}.job_attempt
--
-- Parameters:
--   :tenant       text
--   :subject      text
--   :payload      text      the JSON that selects events by their data, or null
--   :deletes      boolean   whether to delete events, rather than clear them
--   :dry_run      boolean   whether only to count
--   :reference    text      the caller's own name for the erasure, or null
--   :actor        text      who erases, for the audit log
--   :via          text      the interface that the actor used
--   :cursor       bigint[]  where the previous chunk ended
--   :counts       jsonb     the totals of the previous chunks
--   :all_tenants  boolean
--
-- Always one row:
--   place, counts  the `:cursor` and `:counts` of the next call
--   is_done        whether this was the last chunk
--   waits_for      what the chunk waits for, or null. The caller pauses, and repeats the chunk
--   receipt        the id of the erasure's entry in the audit log, once a real erasure is done
select *
from {schema}.erase(
  :tenant, :subject, :payload::jsonb, :deletes, :dry_run, :reference, :actor, :via, :cursor,
  :counts, :all_tenants
)
