-- Counts the members of a group as `count_group` does, but reads only a limited number of them.
--
-- Takes:
--   {job_group}    a row of `job_group`
--   {members_max}  the most members to read
--   {named_max}    the most members to name in each state
--
-- Gives a subquery with one row: `total`, `completed`, `discarded`, `cancelled`, `is_partial`,
-- `unfinished_ids`, `discarded_ids` and `cancelled_ids`.
--
-- Indexes: a_job_joins_a_group_once, and job_pkey once per member.
(select coalesce(stored.total, tally.total) as total,
   coalesce(stored.total, tally.completed) as completed,
   tally.discarded,
   tally.cancelled,
   tally.total = {members_max}
     and exists (
       select from {schema}.group_member m
       where m.group_id = {job_group}.id and m.job_id > tally.last_id) as is_partial,
   coalesce(tally.unfinished_ids[1 : {named_max}], '{}') as unfinished_ids,
   coalesce(tally.discarded_ids[1 : {named_max}], '{}') as discarded_ids,
   coalesce(tally.cancelled_ids[1 : {named_max}], '{}') as cancelled_ids
 from (
   -- If the group's stored counts say that all members completed, `stored.total` has their number,
   -- and no member is read. Other counts may be stale, because a failed member can be retried.
   select case
     when {job_group}.counts -> 'completed' = {job_group}.counts -> 'total'
       then ({job_group}.counts ->> 'total')::bigint
   end) stored(total)
 cross join lateral (
   select count(*) as total, max(m.job_id) as last_id,
     count(*) filter (where m.state is null) as completed,
     count(*) filter (where m.state = 'discarded') as discarded,
     count(*) filter (where m.state = 'cancelled') as cancelled,
     array_agg(m.job_id) filter (where m.state in ('pending', 'running')) as unfinished_ids,
     array_agg(m.job_id) filter (where m.state = 'discarded') as discarded_ids,
     array_agg(m.job_id) filter (where m.state = 'cancelled') as cancelled_ids
   from (
     -- Each member's state, which is null if it has completed.
     select m.job_id,
       coalesce(
         (select j.state from {schema}.job j where j.id = m.job_id),
         m.ended_as,
         case
           when m.was_found
             then (select h.state from {schema}.job_discarded h where h.id = m.job_id limit 1)
         end) as state
     from {schema}.group_member m
     where m.group_id = {job_group}.id and stored.total is null
     order by m.job_id
     limit {members_max}) m) tally)
