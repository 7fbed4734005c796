-- Whether an event has a successor of its tenant, type and subject. One that no engine has listed
-- yet is found among the newest events.
--
-- Parameters:
--   :seq         bigint
--   :tenant      text
--   :event_type  text
--   :subject     text
--
-- Indexes: the primary key of listed_event, and that of event, backwards. Always one row.
select exists (
    select from {schema}.listed_event x
    where x.subject_hash = {schema}.subject_hash(:tenant, :event_type, :subject) and x.seq > :seq)
  or exists (
    select from (
      select e.tenant, e.type, e.subject from {schema}.event e
      where e.seq > :seq order by e.seq desc limit 10000) e
    where e.tenant = :tenant and e.type = :event_type and e.subject = :subject) as has_next
