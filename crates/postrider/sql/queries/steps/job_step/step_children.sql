-- Lists a job's steps with children, each with its children counted by state. `started` is the
-- number of children that the step has started, and `first_ids` has the lowest of their ids.
--
-- Parameters:
--   :job_id       bigint
--   :members_max  bigint   the most children to read for each step
--   :named_max    integer  the most children to name in each state
--
-- Indexes: a_step_is_stored_once, a_group_name_is_unique, group_member_in_order, and those of
-- `group_counts`. No row: the job has no children.
select s.name, g.id as group_id, g.is_detached is true as is_detached, counted.*,
  coalesce(
    (select m.place + 1
     from {schema}.group_member m
     where m.group_id = g.id and m.place is not null
     order by m.place desc limit 1),
    0)::bigint as started,
  array(
    select m.job_id
    from {schema}.group_member m
    where m.group_id = g.id
    order by m.job_id limit :named_max) as first_ids
from {schema}.job_step s
cross join lateral (
  select * from {schema}.job_group g where g.tenant = s.tenant and g.name = s.subject limit 1) g
cross join lateral
  {group_counts(job_group => g, members_max => :members_max, named_max => :named_max)} counted
where s.job_id = :job_id and s.kind = 'children'
