-- A page of groups, newest first, with their members counted as in `count_group`.
--
-- Parameters:
--   :id               bigint   null for any
--   :tenant           text     null for any
--   :name             text     null for any
--   :below_id         bigint   null for any
--   :only_unfinished  boolean
--   :rows_max         bigint
--   :members_max      bigint   the most members to read in each group
--   :named_max        integer  the most members to name in each state
--
-- Indexes: those of job_group, a_job_joins_a_group_once, and job_pkey once per member.
select g.id, g.tenant, g.name, g.type, g.created_at, g.closed_at, g.finished_at,
  coalesce(stored.total, c.total) as total,
  coalesce(stored.completed, c.completed) as completed,
  coalesce(stored.discarded, c.discarded) as discarded,
  coalesce(stored.cancelled, c.cancelled) as cancelled,
  g.counts is null
    and c.total = :members_max
    and exists (
      select from {schema}.group_member m
      where m.group_id = g.id and m.job_id > c.last_id) as is_partial,
  coalesce(c.unfinished_ids[1 : :named_max], '{}') as unfinished_ids,
  coalesce(c.discarded_ids[1 : :named_max], '{}') as discarded_ids,
  coalesce(c.cancelled_ids[1 : :named_max], '{}') as cancelled_ids
from (
  select *
  from {schema}.job_group g
  where (:id is null or g.id = :id)
    and (:tenant is null or g.tenant = :tenant)
    and (:name is null or g.name = :name)
    and (:below_id is null or g.id < :below_id)
    and (not :only_unfinished or g.finished_at is null)
  order by g.id desc limit :rows_max) g
cross join jsonb_to_record(coalesce(g.counts, '{}')) stored(
  total bigint, completed bigint, discarded bigint, cancelled bigint)
cross join lateral (
  select count(*) as total, max(m.job_id) as last_id,
    count(*) filter (where m.state is null) as completed,
    count(*) filter (where m.state = 'discarded') as discarded,
    count(*) filter (where m.state = 'cancelled') as cancelled,
    array_agg(m.job_id) filter (where m.state in ('pending', 'running')) as unfinished_ids,
    array_agg(m.job_id) filter (where m.state = 'discarded') as discarded_ids,
    array_agg(m.job_id) filter (where m.state = 'cancelled') as cancelled_ids
  from (
    select m.job_id,
      coalesce(
        (select j.state from {schema}.job j where j.id = m.job_id),
        m.ended_as,
        case
          when m.was_found
            then (select h.state from {schema}.job_discarded h where h.id = m.job_id limit 1)
        end) as state
    from {schema}.group_member m
    where m.group_id = g.id
      and (g.counts is null or :named_max > 0 and stored.completed < stored.total)
    order by m.job_id limit :members_max) m) c
order by g.id desc
