-- Counts up to 1,000 lanes of a subscription that have a rate of their own.
--
-- Parameters:
--   :subscription_id  integer
--
-- Reads all lanes, so it runs only when a subscription gets batches. Always one row.
select count(*) as lanes
from (
  select from {schema}.lane l
  where l.subscription_id = :subscription_id and l.rate_jobs is not null
  limit 1000) l
