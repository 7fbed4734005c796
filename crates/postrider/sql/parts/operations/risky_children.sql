-- Counts the children that a retry of their parents would run again, although they were meant not
-- to run, or the later jobs of their key have not waited for them. It reads up to 1,000 children of
-- each step.
--
-- Takes:
--   {parents}  a table with the `id` of each job that is retried
--
-- Gives an expression.
--
-- Indexes: a_step_is_stored_once, a_group_name_is_unique, a_job_joins_a_group_once, and the primary
-- key of job_discarded.
(select count(*)
 from {parents} parent
 cross join lateral (
   select started.tenant, started.subject
   from {schema}.job_step started
   where started.job_id = parent.id and started.kind = 'children'
   offset 0) step
 cross join lateral (
   select member.job_id, member.ended_as
   from {schema}.group_member member
   where member.group_id = (
     -- A step's subject is the name of the group of its children.
     select family.id from {schema}.job_group family
     where family.tenant = step.tenant and family.name = step.subject)
   limit 1000) member
 cross join lateral (
   select child.id, child.subscription_id, child.state, child.ended_because, child.last_error
   from {schema}.job_discarded child
   where member.ended_as is not null and child.id = member.job_id
   limit 1) child
 where {is_left_out(job => child, error => null::text)} or {has_key_gone_on(job => child)})
