-- Generated for readers by the test `generated_sql`. Edit, in `queries`:
--   owed/floor_known.sql
--   doctor/doctor_backlog.sql

-- What is known of the marks in `owed`, first part. Whoever counts or lists what is owed looks from
-- there on: the index entries of deleted marks stay while anybody holds vacuum up.
-- A relay kept the floor, up to which nothing was owed, and for each transaction that was open for long
-- its id and a number above which all of its marks lie. Once one has ended, marks may be there.
-- That holds in a copy of the database too, since it was written after what it tells of.
-- Index: session_live, backwards. Always one row.
with known as materialized (
  select coalesce(
    (select s.floor from "postrider".session s where s.ended_at is null and s.floor is not null
     order by s.expires_at desc limit 1),
    -- No relay runs.
    (select s.floor from "postrider".session s where s.floor is not null
     order by s.expires_at desc limit 1)) as numbers
), floor as materialized (
  select coalesce(least(k.numbers[1], (
    select min(k.numbers[p + 1]) from generate_series(2, cardinality(k.numbers), 2) p
    where pg_visible_in_snapshot(k.numbers[p]::text::xid8, pg_current_snapshot()))), 0) as seq
  from known k
),
-- How much is owed and failing, last part. $1 count at most, $2 clock shift in microseconds.
-- Indexes: owed_pkey from the floor on; fanout_failure is small. Counts are one over $1 when there is more.
owed as materialized (
  select o.seq, o.occurred_at from "postrider".owed o where o.seq > (select seq from floor)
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
