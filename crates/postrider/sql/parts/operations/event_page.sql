-- Filters a list of events, and takes a page of it, newest first. A null filter matches any event.
--
-- Takes:
--   {events}  a relation with the columns seq, occurred_at, tenant, type, subject, key and state
--
-- Parameters:
--   :before      bigint       only events with a lower seq
--   :type_regex  text         a regular expression that the type must match
--   :tenant      text
--   :subject     text
--   :state       text
--   :since       timestamptz  only events that occurred at or after this time
--   :limit       bigint       the maximum number of rows
--   :down_to     bigint       only events with this seq or a higher one
--   :key         text
--
-- Gives a query with all columns of the relation.
select l.*
from {events} l
where (:before is null or l.seq < :before)
  and (:type_regex is null or l.type ~ :type_regex)
  and (:tenant is null or l.tenant = :tenant)
  and (:subject is null or l.subject = :subject)
  and (:state is null or l.state = :state)
  and (:since is null or l.occurred_at >= :since)
  and (:down_to is null or l.seq >= :down_to)
  and (:key is null or l.key = :key)
order by l.seq desc limit :limit
