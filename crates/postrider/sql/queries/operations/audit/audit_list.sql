-- Lists a page of the audit log, newest first. A null filter matches any entry.
--
-- Parameters:
--   :before  bigint  only entries with a lower id
--   :actor   text
--   :target  text
--   :limit   bigint
--
-- Indexes: audit_target for a target, otherwise the primary key, backwards.
select a.id, a.at, a.actor, a.via, a.action, a.target
from {schema}.audit a
where (:before is null or a.id < :before)
  and (:actor is null or a.actor = :actor)
  and (:target is null or a.target = :target)
order by a.id desc limit :limit
