-- Deletes a periodic job; jobs that it enqueued stay.
--
-- Parameters:
--   :name  text
--
-- No row: not found.
delete from {schema}.periodic p where p.name = :name returning p.id
