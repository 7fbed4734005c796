-- What is known of the marks in `owed`, first part. Whoever counts or lists what is owed looks from
-- there on: the index entries of deleted marks stay while anybody holds vacuum up.
-- A relay kept the floor, up to which nothing was owed, and for each transaction that was open for long
-- its id and a number above which all of its marks lie. Once one has ended, marks may be there.
-- That holds in a copy of the database too, since it was written after what it tells of.
-- Index: session_live, backwards. Always one row.
with known as materialized (
  select coalesce(
    (select s.floor from {schema}.session s where s.ended_at is null and s.floor is not null
     order by s.expires_at desc limit 1),
    -- No relay runs.
    (select s.floor from {schema}.session s where s.floor is not null
     order by s.expires_at desc limit 1)) as numbers
), floor as materialized (
  select coalesce(least(k.numbers[1], (
    select min(k.numbers[p + 1]) from generate_series(2, cardinality(k.numbers), 2) p
    where pg_visible_in_snapshot(k.numbers[p]::text::xid8, pg_current_snapshot()))), 0) as seq
  from known k
),
