-- Second part, when some handlers returned something. $6 the outputs or nulls, in the order of $1.
done as (
  select g.*, r.output
  from gone g
  join (select unnest($1) as id, unnest($2) as token, unnest($6) as output) r
    on r.id = g.id and r.token = g.lease_token
)
