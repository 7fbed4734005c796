-- Validates the filter of a subscription or endpoint.
-- $1 filter, $2 the current filter as the database prints it, which is always accepted.
-- One row: the problem, or null.
select case when ($1::jsonpath)::text is distinct from $2
  then {schema}.filter_verdict($1::jsonpath, null) end as problem
