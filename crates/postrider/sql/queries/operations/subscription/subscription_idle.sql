-- Tells whether subscriptions and job kinds have nothing that runs or could start now. It is one
-- statement, so that work cannot slip from a table not yet read to one already read. It is meant
-- for tests, and so has no scan bounds to skip the index entries of finished work.
--
-- Parameters:
--   :names        text[]   the subscriptions and kinds
--   :counts_owed  boolean  whether owed events, wake-ups of waits and replays count as work
--
-- Always one row.
with own as materialized (
  select s.id,
    s.paused_at is null and q.paused_at is null as is_active,
    s.lane_by is not null as has_lanes,
    -- Unlike now(), clock_timestamp() is later than the snapshot, so a job that has just become due
    -- again is seen as due.
    clock_timestamp() + :clock_shift * interval '1 microsecond' as now
  from {schema}.subscription s
  left join {schema}.queue q on q.name = s.queue collate "C"
  where (s.name = any(:names) or s.former_names && :names) and s.deleted_at is null
)

-- No event awaits its first fan-out.
select not (:counts_owed
    and exists (
      select from {schema}.owed o
      where not exists (select from {schema}.fanout_failure f where f.seq = o.seq)))
  -- Nor does one in `fanout_failure`, where a relay's crash can leave an event without an error.
  and not (:counts_owed
    and exists (
      select from {schema}.fanout_failure f where f.last_error is null and not f.is_behind))

  -- No fanned-out event is still to be listed for waits, no group is being cancelled, and no wait
  -- has a wake-up.
  and not exists (select from {schema}.wait_feed)
  and not exists (select from {schema}.job_group g where g.cancel_from is not null)
  and not (:counts_owed and exists (select from {schema}.wait_call))

  -- No closed group is about to finish. An empty one may wait for another tenant's instead.
  and not exists (
    select from {schema}.job_group g
    where g.finished_at is null
      and g.closed_at is not null
      and not exists (
        select from {schema}.group_member m
        join {schema}.job j on j.id = m.job_id
        where m.group_id = g.id)
      and {schema}.meant_tenant(g) is null)

  -- None of the subscriptions has a job that runs or is due, a lane that is busy or due, or a
  -- replay.
  and not exists (
    select from own s
    where exists (
        select from {schema}.job j
        where j.subscription_id = s.id
          and (j.state = 'running' or (s.is_active and not s.has_lanes and j.due_at <= s.now)))
      or exists (
        select from {schema}.lane l
        where l.subscription_id = s.id
          and (l.running <> '{}' or (s.is_active and l.turn_at <= s.now)))
      or (s.is_active
        and exists (
          select from {schema}.lane_call c
          where c.subscription_id = s.id and c.due_at <= s.now))
      or (:counts_owed
        and exists (
          select from {schema}.replay r
          where r.subscription_id = s.id
            and r.finished_at is null
            and r.paused_at is null))) as is_idle
