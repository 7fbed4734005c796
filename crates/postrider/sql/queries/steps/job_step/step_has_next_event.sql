-- Tells whether a later event has the same tenant, type and subject as the event `:seq`. An event
-- that no engine has listed yet is searched for among the newest 10,000.
--
-- Parameters:
--   :seq         bigint
--   :tenant      text
--   :event_type  text
--   :subject     text
--
-- Indexes: the primary key of listed_event, and that of event, backwards. Always one row.
select exists (
    select
    from {schema}.listed_event listed
    where listed.subject_hash = {schema}.subject_hash(:tenant, :event_type, :subject)
      and listed.seq > :seq)
  or exists (
    select
    from (
      select e.tenant, e.type, e.subject
      from {schema}.event e
      where e.seq > :seq
      order by e.seq desc
      limit 10000) e
    where e.tenant = :tenant and e.type = :event_type and e.subject = :subject) as has_next
