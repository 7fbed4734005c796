-- Deletes rows that an adoption has set aside: all of them, or none.
--
-- Parameters:
--   :adoption_id  integer
--   :row_ids      bigint[]
--
-- Index: adoption_row_pkey.
-- Always one row: 'discarded', or 'no_row' if one of the rows is not set aside.
with named as (
  select r.id
  from {schema}.adoption_row r
  where r.id = any(:row_ids)
    and r.adoption_id = :adoption_id
    and r.problem is not null
  for update
),

-- Deletes only if every one of the rows was found.
gone as (
  delete from {schema}.adoption_row r
  where r.id = any(:row_ids) and :row_ids <@ array(table named)
  returning 1
)

select case when exists (table gone) then 'discarded' else 'no_row' end as outcome
