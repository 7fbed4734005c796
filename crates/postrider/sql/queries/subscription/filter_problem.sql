-- Why a subscription or an endpoint may not get a filter. $1 the filter, $2 the one that it has, as
-- the database prints it: that one may stay. One row; null when nothing speaks against it.
select case when ($1::jsonpath)::text is distinct from $2
  then {schema}.filter_verdict($1::jsonpath, null) end as problem
