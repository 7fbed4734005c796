-- A group's id. $1 name, $2 tenant. Index: a_group_name_is_unique. No row: there is no such group.
select g.id from {schema}.job_group g where g.name = $1 and g.tenant = $2
