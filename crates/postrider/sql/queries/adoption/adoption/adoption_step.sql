-- Takes one step in the takeover of an adopted table's rows.
--
-- Parameters:
--   :adoption_id  integer
--   :retries      boolean  whether to retry the rows that were set aside
--
-- Always one row: 'more' (call again now), 'done', or 'missing' if there is no such adoption.
select {schema}.adopt_step(:adoption_id, :retries) as outcome
