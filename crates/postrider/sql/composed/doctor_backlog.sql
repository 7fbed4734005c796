-- Generated for readers by the test `generated_sql`. Edit, in `queries`:
--   owed/watermark_checkpoint.sql
--   doctor/doctor_backlog.sql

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
-- Last part: counts owed and failing events. A count is $1 + 1 if there are more.
-- $1 count limit, $2 clock shift in microseconds.
-- Indexes: owed_pkey from the watermark; fanout_failure is small.
owed as materialized (
  select o.seq, o.occurred_at from "postrider".owed o where o.seq > (select seq from watermark)
  order by o.seq limit $1 + 1
)
select
  (select count(*) from owed) as owed,
  (select (extract(epoch from clock_timestamp() + $2 * interval '1 microsecond' - first.occurred_at) * 1000)::bigint
   from (select o.occurred_at from owed o order by o.seq limit 1) first) as oldest_age_ms,
  (select count(*) from (
    select from "postrider".fanout_failure x where x.poisoned_at is null limit $1 + 1) counted) as failing,
  (select count(*) from (
    select from "postrider".fanout_failure x where x.poisoned_at is not null limit $1 + 1) counted) as poisoned
