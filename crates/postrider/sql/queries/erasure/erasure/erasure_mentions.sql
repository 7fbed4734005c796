-- Searches the next chunk of rows for *mentions* of an erased customer, such as the subject in
-- somebody else's event; see `erase_mentions.sql`. The function locks all partitions of these
-- tables, which are named here for `store/admission.rs`:
-- {schema}.event, {schema}.job_history, {schema}.job_attempt
--
-- Parameters:
--   :tenant       text
--   :subject      text
--   :payload      text      the JSON that selects events by their data, or null
--   :deletes      boolean   whether the erasure deletes events, rather than clearing them
--   :all_tenants  boolean
--   :cursor       bigint[]  the table and the position in it at which the search continues
--
-- Always one row: the `mentions` that were found, and as `place` the `:cursor` of the next call.
-- `place` is null at the end, and once there are mentions.
select *
from {schema}.erasure_mentions(:tenant, :subject, :payload::jsonb, :deletes, :all_tenants, :cursor)
