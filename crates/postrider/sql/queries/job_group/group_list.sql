-- A page of groups, newest first, with their members counted as in `count_group`.
-- $1 id, $2 tenant, $3 name, $4 below this id, each null for any; $5 only unfinished groups, $6 maximum rows,
-- $7 maximum members to read in each group, $8 maximum members to name in each state.
-- Indexes: those of job_group, a_job_joins_a_group_once, and job_pkey once per member.
select g.id, g.tenant, g.name, g.type, g.created_at, g.closed_at, g.finished_at,
  coalesce(stored.total, c.total) as total, coalesce(stored.completed, c.completed) as completed,
  coalesce(stored.discarded, c.discarded) as discarded, coalesce(stored.cancelled, c.cancelled) as cancelled,
  g.counts is null and c.total = $7 and exists (
    select from {schema}.group_member m where m.group_id = g.id and m.job_id > c.last_id) as is_partial,
  coalesce(c.unfinished_ids[1:$8], '{}') as unfinished_ids, coalesce(c.discarded_ids[1:$8], '{}') as discarded_ids,
  coalesce(c.cancelled_ids[1:$8], '{}') as cancelled_ids
from (
  select * from {schema}.job_group g
  where ($1 is null or g.id = $1) and ($2 is null or g.tenant = $2) and ($3 is null or g.name = $3)
    and ($4 is null or g.id < $4) and (not $5 or g.finished_at is null)
  order by g.id desc limit $6) g
cross join jsonb_to_record(coalesce(g.counts, '{}')) stored(total bigint, completed bigint, discarded bigint, cancelled bigint)
cross join lateral (
  select count(*) as total, max(m.job_id) as last_id, count(*) filter (where m.state is null) as completed,
    count(*) filter (where m.state = 'discarded') as discarded, count(*) filter (where m.state = 'cancelled') as cancelled,
    array_agg(m.job_id) filter (where m.state in ('pending', 'running')) as unfinished_ids,
    array_agg(m.job_id) filter (where m.state = 'discarded') as discarded_ids,
    array_agg(m.job_id) filter (where m.state = 'cancelled') as cancelled_ids
  from (
    select m.job_id, coalesce((select j.state from {schema}.job j where j.id = m.job_id), m.ended_as,
      case when m.was_found then (select h.state from {schema}.job_discarded h where h.id = m.job_id limit 1) end) as state
    from {schema}.group_member m
    where m.group_id = g.id and (g.counts is null or $8 > 0 and stored.completed < stored.total)
    order by m.job_id limit $7) m) c
order by g.id desc
