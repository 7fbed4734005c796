-- Finds the waits and groups that engines should have ended by now:
--
--   overdue_ms    how long the first feed or due wake-up of a wait has been left waiting, or 0
--   unwoken       the jobs whose wait is over, but has no wake-up
--   closed, open  the unfinished groups whose jobs all ended over a minute ago
--
-- A group's *awaited job* is the member that was unfinished at the group's last check. The group is
-- not stuck while that job is unfinished. The statement examines the oldest 1,000 closed groups and
-- as many open ones, and reads the members of up to 20 of each whose awaited job has ended.
-- `is_partial` says that a limit was reached.
--
-- Parameters:
--   :includes_unwoken   boolean  whether to include the waits and closed groups without a
--                                wake-up, and the groups that have been open for a day
--   :members_max        bigint   the maximum number of members to read in each group
--
-- Indexes: job_group_closed, job_group_unfinished, and the primary keys of the other tables. Always
-- one row.
with
-- The groups that have a wake-up, which names either the group or one of its jobs. Empty with
-- `:includes_unwoken`, because `unfinished` then reads the groups directly.
woken as materialized (
  select distinct coalesce(c.group_id, m.group_id) as id
  from {schema}.next_group_calls(rows_max => 1001, after => 0) c
  left join lateral (
    select m.group_id
    from {schema}.group_member m
    -- `job_id > 0` is the predicate of the index group_member_of_job.
    where m.job_id = c.job_id and m.job_id > 0
    limit 20
  ) m on true
  where not :includes_unwoken
),

-- The unfinished groups to examine.
unfinished as materialized (
  select g.*
  from woken c
  cross join lateral (select * from {schema}.job_group g where g.id = c.id limit 1) g
  where g.finished_at is null and g.closed_at is not null
  union all
  (
    select *
    from {schema}.job_group g
    where :includes_unwoken and g.finished_at is null and g.closed_at is not null
    order by g.id limit 1001
  )
  union all
  (
    select *
    from {schema}.job_group g
    where :includes_unwoken and g.finished_at is null and g.closed_at is null
    order by g.id limit 1001
  )
),

-- The groups whose awaited job has ended, and that are old enough to be stuck: closed for a minute,
-- or open for a day.
suspect as materialized (
  select g.id, g.name,
    g.closed_at is not null as is_closed,
    g.awaited_job_id,
    row_number() over (partition by g.closed_at is null order by g.id) as nth
  from unfinished g
  where coalesce(g.closed_at < now() - interval '1 minute', g.created_at < now() - interval '1 day')
    and (select true from {schema}.job j where j.id = g.awaited_job_id) is null
),

-- The verdict on each suspect: 'busy' if one of its jobs is unfinished or ended within the last
-- minute, 'unknown' if a limit keeps that from being checked, and 'idle' if it is stuck.
judged as materialized (
  select g.id, g.is_closed,
    case
      when g.nth > 20 then 'unknown'
      when exists (
        select
        from (
          select g.awaited_job_id as job_id
          union all
          (
            select m.job_id
            from {schema}.group_member m
            where m.group_id = g.id
            order by m.job_id desc limit :members_max
          )
        ) m
        where coalesce(
          (select true from {schema}.job j where j.id = m.job_id),
          (
            select true
            from {schema}.job_history h
            where h.id = m.job_id and h.finished_at > now() - interval '1 minute'
            limit 1
          )
        )
      ) then 'busy'
      -- An empty group may wait until another of its name is closed.
      when g.is_closed
        and not exists (select from {schema}.group_member m where m.group_id = g.id)
        and exists (
          select from {schema}.job_group o
          where o.name = g.name and o.name <> '' and o.finished_at is null and o.closed_at is null)
        then 'busy'
      -- Unread members matter only in an open group: if a closed group had an unfinished member, an
      -- engine would have made it the awaited job by now.
      when not g.is_closed
        and exists (select from {schema}.group_member m where m.group_id = g.id offset :members_max)
        then 'unknown'
      else 'idle'
    end as verdict
  from suspect g
)

select
  (
    extract(
      epoch from now() - least(
        now(),
        (select f.created_at from {schema}.next_wait_feeds(1) f),
        (select min(c.due_at) from {schema}.next_wait_calls(100, now()) c)
      )
    ) * 1000
  )::bigint as overdue_ms,
  array(select id from {schema}.unwoken_jobs() id where :includes_unwoken order by id) as unwoken,
  array(select id from judged where verdict = 'idle' and is_closed order by id) as closed,
  array(select id from judged where verdict = 'idle' and not is_closed order by id) as open,
  (select count(*) > 1000 from unfinished)
    or exists (select from judged where verdict = 'unknown') as is_partial
