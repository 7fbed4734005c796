-- Deletes the groups whose event has expired, so that no wait takes it for that of a new group with the
-- same name. Their members go first.
-- $1 maximum rows, $2 clock shift in microseconds. Indexes: job_group_finished, a_job_joins_a_group_once.
with moment as materialized (
  select now() + $2 * interval '1 microsecond' - interval '2 days' as at
), expired as materialized (
  select g.id from {schema}.job_group g
  where g.finished_at < (select at - shortest from moment, {schema}.retention_range())
    and g.finished_at < (select at from moment) - {schema}.retention_of(g.type)
  order by g.finished_at limit $1
), members as materialized (
  select m.place from expired e cross join lateral (
    select m.ctid as place from {schema}.group_member m where m.group_id = e.id limit $1) m limit $1
), emptied as (
  delete from {schema}.group_member m where m.ctid = any(array(select place from members))
), gone as (
  delete from {schema}.job_group g where g.id = any(array(select id from expired))
    and (select count(*) from members) < $1
)
select greatest((select count(*) from members), (select count(*) from expired)) as looked_at
