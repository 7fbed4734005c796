-- Generated for readers by the test `generated_sql`. Edit, in `queries`:
--   owed/floor_known.sql
--   queue/drain_left.sql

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
-- What is left of the work that there was at a moment, last part. $1 subscription, $2 queue, either null for any;
-- $3 the newest event of that moment, $4 the newest job, $5 count at most.
-- Indexes: owed_pkey from the floor on, fanout_failure_pkey from its start, job_due. Counts are one over $5 when
-- there is more; poisoned events are not waited for.
meant as materialized (
  select s.id from "postrider".subscription s
  where ($1 is null or s.name = $1) and ($2 is null or s.queue = $2)
)
select
  (select count(*) from (select from "postrider".owed o where o.seq > (select seq from floor) and o.seq <= $3
      order by o.seq limit $5 + 1) o)
  + (select count(*) from (
      select from "postrider".fanout_failure f where f.seq <= $3 and f.poisoned_at is null limit $5 + 1) f)
    as events,
  (select count(*) from (
    select from meant m cross join lateral (
      select j.id from "postrider".job j where j.subscription_id = m.id and j.id <= $4 limit $5 + 1) j
    limit $5 + 1) j) as jobs
