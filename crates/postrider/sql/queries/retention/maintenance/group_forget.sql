-- Deletes the groups whose event has expired. An earlier deletion would let a wait mistake that
-- event for the event of a new group with the same name. A group's members are deleted first.
--
-- Parameters:
--   :rows_max    bigint
--   :scan_bound  timestamptz  the `bound` that the last chunk returned, or null for the first
--
-- Indexes: job_group_finished_by_type, one range for each type; a_job_joins_a_group_once.
--
-- Always one row. The caller runs this again if `looked_at` reaches `:rows_max`. `bound` is the
-- earliest `finished_at` in this chunk, so the next scan skips the index entries of earlier chunks.
with recursive types(type) as (
  -- Lists the types of finished groups, by skipping from type to type in the index. Reads it
  -- backwards, because each type's range begins with the entries of deleted groups. An erased group
  -- may have no type.
  (select coalesce(g.type, '')
   from {schema}.job_group g
   where g.finished_at is not null
   order by 1 desc limit 1)
  union all
  select (
    select coalesce(g.type, '')
    from {schema}.job_group g
    where g.finished_at is not null and coalesce(g.type, '') < t.type
    order by 1 desc limit 1)
  from types t
  where t.type is not null
),

-- The oldest expired groups of all types. A group is kept two days beyond the retention of its
-- event, which is dropped only with its whole day.
expired as materialized (
  select g.*
  from types t
  cross join lateral (
    select g.id, g.finished_at
    from {schema}.job_group g
    where coalesce(g.type, '') = t.type
      and g.finished_at >= coalesce(:scan_bound, '-infinity')
      and g.finished_at < (
        select {now} - interval '2 days' - {schema}.retention_of(nullif(t.type, '')))
    order by g.finished_at limit :rows_max) g
  order by g.finished_at limit :rows_max
),

-- The addresses of a chunk of their members.
members as materialized (
  select m.address
  from expired e
  cross join lateral (
    select m.ctid as address from {schema}.group_member m where m.group_id = e.id limit :rows_max) m
  limit :rows_max
),

deleted_members as (
  delete from {schema}.group_member m
  where m.ctid = any(array(select address from members))
),

-- Deletes the groups, unless they may have more members than that chunk.
deleted_groups as (
  delete from {schema}.job_group g
  where g.id = any(array(select id from expired))
    and (select count(*) from members) < :rows_max
)

select greatest((select count(*) from members), (select count(*) from expired)) as looked_at,
  (select min(e.finished_at) from expired e) as bound
