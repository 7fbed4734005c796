-- A page of groups, newest first, with their members counted.
--
-- Parameters:
--   :id               bigint   null for any
--   :tenant           text     null for any
--   :name             text     null for any
--   :below_id         bigint   null for any
--   :only_unfinished  boolean
--   :with_children    boolean  whether to list groups of children too
--   :rows_max         bigint
--   :members_max      bigint   the most members to read in each group
--   :named_max        integer  the most members to name in each state
--
-- Indexes: those of job_group, of `group_counts` and of `parent_of_group`.
with matching as not materialized (
  select *
  from {schema}.job_group g
  where (:id is null or g.id = :id)
    and (:tenant is null or g.tenant = :tenant)
    and (:name is null or g.name = :name)
    and (:below_id is null or g.id < :below_id)
    and (not :only_unfinished or g.finished_at is null)
),

-- Has a branch for each value of `:with_children`. The second repeats the predicate of the index
-- job_group_of_application, which leaves out the groups of children.
page as (
  (select * from matching g where :with_children order by g.id desc limit :rows_max)
  union all
  (select *
   from matching g
   where not :with_children
     and coalesce(g.type, '') not in ('postrider.children', 'postrider.orphans')
   order by g.id desc limit :rows_max)
)

select g.id, g.tenant, g.name, g.type, g.created_at, g.closed_at, g.finished_at, g.cancelled_at,
  coalesce(g.type, '') in ('postrider.children', 'postrider.orphans') as is_of_children,
  parent.*, counted.*
from page g
cross join lateral
  {group_counts(job_group => g, members_max => :members_max, named_max => :named_max)} counted
left join lateral {parent_of_group(job_group => g)} parent on true
order by g.id desc
