-- Generated for readers by the test `generated_sql`. Edit, in `queries`:
--   event/event_list.sql
--   event/event_page.sql

-- A page of events, newest first; first half: from all events.
-- Index: event_is_one of each partition, backwards, until the page is full.
with listed as (
  select e.seq, e.occurred_at, e.id, e.tenant, e.type, e.subject, e.key, f.fanned_out_at,
    case when f.skipped then 'skipped' when f.seq is not null then 'fanned_out'
         when x.poisoned_at is not null then 'poisoned' when x.seq is not null then 'failing'
         else 'owed' end as state,
    x.attempts, x.last_error
  from "postrider".event e
  left join "postrider".fanout f on f.seq = e.seq and f.occurred_at = e.occurred_at
  left join "postrider".fanout_failure x on x.seq = e.seq
)
-- A page of events, second half: the filters. $1 below this seq, $2 regular expression over the
-- type, $3 tenant, $4 subject, $5 state, $6 not before, all null for any; $7 maximum rows; $8 not
-- below this seq and $9 key, null for any.
select l.* from listed l
where ($1 is null or l.seq < $1) and ($2 is null or l.type ~ $2) and ($3 is null or l.tenant = $3)
  and ($4 is null or l.subject = $4) and ($5 is null or l.state = $5)
  and ($6 is null or l.occurred_at >= $6) and ($8 is null or l.seq >= $8)
  and ($9 is null or l.key = $9)
order by l.seq desc
limit $7
