-- Generated for readers by the test `generated_sql`. Edit, in `queries`:
--   owed/watermark_checkpoint.sql
--   event/event_counts.sql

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
-- Last part: the number of events in each state. At most $1 rows of each table are read, and `is_cut`
-- says that there may be more.
-- Indexes: owed_pkey from the watermark, the primary keys of fanout_failure and fanout.
-- One row per state.
failed as materialized (
  -- Oldest first, because many events can wait behind a poisoned one.
  select x.poisoned_at is not null as is_poisoned from "postrider".fanout_failure x order by x.seq limit $1
), done as materialized (
  select f.skipped from "postrider".fanout f order by f.seq desc limit $1
)
select 'owed' as state, count(*) as counted, count(*) = $1 as is_cut from (
  select from "postrider".owed o where o.seq > (select seq from watermark) order by o.seq limit $1) o
union all
select 'failing', count(*) filter (where not is_poisoned), count(*) = $1 from failed
union all
select 'poisoned', count(*) filter (where is_poisoned), count(*) = $1 from failed
union all
select 'fanned_out', count(*) filter (where not skipped), count(*) = $1 from done
union all
select 'skipped', count(*) filter (where skipped), count(*) = $1 from done
