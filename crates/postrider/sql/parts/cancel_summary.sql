-- Reports what `cancel_jobs` did to a chunk of jobs.
--
-- Takes:
--   {scanned}    a table with the `id` of each job of the chunk
--   {picked}     the jobs that `cancel_jobs` was given
--   {locked}     its CTE `held`
--   {cancelled}  its CTE `gone`
--   {asked}      its CTE `asked`
--
-- Gives a query with one row: the chunk's last id and size, the number of jobs changed, the lanes
-- that `lanes_free` must recheck, and the jobs that were skipped because others had locked them.
select max(l.id) as last_id, count(*) as looked_at,
  (select count(*) from {cancelled}) + (select count(*) from {asked}) as changed,
  array(select distinct lane_id from {cancelled} where lane_id is not null) as lanes,
  array(
    select p.id
    from {picked} p
    where p.id not in (select h.id from {locked} h)) as held_by_others
from {scanned} l
