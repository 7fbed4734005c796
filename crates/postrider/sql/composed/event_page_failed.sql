-- Generated for readers by the test `generated_sql`. Edit, in `queries`:
--   event/event_list_failed.sql
--   event/event_page.sql

-- A page of events, newest first; first half: from the failing and poisoned ones, which are few.
-- Index: fanout_failure_pkey, backwards. An event whose own row is gone is shown without it.
with listed as (
  select x.seq, x.occurred_at, e.id, x.tenant, coalesce(e.type, '(row is gone)') as type,
    coalesce(e.subject, '') as subject, x.key, null::timestamptz as fanned_out_at,
    case when x.poisoned_at is not null then 'poisoned' else 'failing' end as state,
    x.attempts, x.last_error
  from "postrider".fanout_failure x
  left join "postrider".event e on e.seq = x.seq and e.occurred_at = x.occurred_at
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
