-- Generated for readers by the test `generated_sql`. Edit, in `queries`:
--   owed/watermark_checkpoint.sql
--   event/event_list_owed.sql
--   event/event_page.sql

-- First part: the saved checkpoint (`session.floor`). Queries that count or list owed events start
-- there, to skip index entries that vacuum cannot remove yet.
--
-- The array holds the watermark, up to which nothing was owed, then the id of each long-running
-- transaction with a lower bound for its rows. Once such a transaction finishes, owed rows may
-- appear above its bound. A checkpoint is written after the facts that it describes, so it is valid
-- in a copy of the database too.
--
-- Index: session_live, backwards. Always one row.
with known as materialized (
  select coalesce(
    (select s.floor from "postrider".session s where s.ended_at is null and s.floor is not null
     order by s.expires_at desc limit 1),
    -- No relay runs.
    (select s.floor from "postrider".session s where s.floor is not null
     order by s.expires_at desc limit 1)) as numbers
), watermark as materialized (
  select coalesce(least(k.numbers[1], (
    select min(k.numbers[p + 1]) from generate_series(2, cardinality(k.numbers), 2) p
    where pg_visible_in_snapshot(k.numbers[p]::text::xid8, pg_current_snapshot()))), 0) as seq
  from known k
),
-- A page of events, newest first; second part: owed events.
-- Index: owed_pkey, backwards to the watermark.
listed as (
  select e.seq, e.occurred_at, e.id, e.tenant, e.type, e.subject, e.key,
    null::timestamptz as fanned_out_at, 'owed' as state, null::integer as attempts,
    null::text as last_error
  from "postrider".owed o
  join "postrider".event e on e.seq = o.seq and e.occurred_at = o.occurred_at
  where o.seq > (select seq from watermark)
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
