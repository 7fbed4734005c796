-- Deletes a chunk of the `replay_job` rows of a replay that ended over 30 days ago, and with the
-- last chunk the replay itself. A replay stays while its events may be retained, because without
-- its rows they would count as missed. A backfill also stays while its subscription has unfinished
-- replayed jobs.
--
-- Parameters:
--   :rows_max  bigint
--
-- Index: replay_job_of_replay. Always one row; `looked_at` is `:rows_max` if there may be more.
with expired as materialized (
  select r.id
  from {schema}.replay r
  join {schema}.subscription s on s.id = r.subscription_id
  -- The `case` looks for jobs only once the replay is old enough. `newest_at` is the time of its
  -- newest event, or null if it has none.
  where case
    when coalesce(r.finished_at, s.deleted_at) < {now} - interval '30 days'
      and coalesce(
        r.newest_at + ({schema}.retention_range()).longest + interval '1 day' < {now}, true)
      then not r.is_backfill
        or (
          select j.id
          from {schema}.job j
          where j.subscription_id = s.id and j.origin = 'replay'
          limit 1) is null
  end
  order by r.id limit 1 for update of r skip locked
),

records as (
  delete from {schema}.replay_job m
  where m.ctid = any(array(
    select o.ctid
    from {schema}.replay_job o
    where o.replay_id = (select id from expired)
    limit :rows_max))
  returning 1
),

replays as (
  delete from {schema}.replay r
  where r.id = (select id from expired)
    and (select count(*) from records) < :rows_max
)

select count(*) * :rows_max as looked_at from expired
