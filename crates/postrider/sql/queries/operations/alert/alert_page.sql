-- Lists a page of alerts, newest first.
--
-- Parameters:
--   :includes_cleared  boolean
--   :before            bigint   only alerts with a lower id, or null for all
--   :limit             bigint
--
-- Index: alert_pkey, backwards.
select a.id, a.cause, a.about, a.details, a.raised_at, a.seen_at, a.cleared_at
from {schema}.alert a
where (:includes_cleared or a.cleared_at is null)
  and (:before is null or a.id < :before)
order by a.id desc limit :limit
