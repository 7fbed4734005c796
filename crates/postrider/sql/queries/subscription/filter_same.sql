-- Compares a filter as it was typed with a stored one. $1 filter, $2 the stored filter as the
-- database prints it. One row.
select ($1::jsonpath)::text = $2 as is_same
