-- Deletes rows that were set aside, all or none. $1 adoption, $2 rows. Always one row: 'discarded',
-- or 'no_row' if one of them is not set aside. Index: adoption_row_pkey.
with named as (
  select r.id from {schema}.adoption_row r
  where r.id = any($2) and r.adoption_id = $1 and r.problem is not null for update
), gone as (
  delete from {schema}.adoption_row r where r.id = any($2) and $2 <@ array(table named) returning 1
)
select case when exists (table gone) then 'discarded' else 'no_row' end as outcome
