-- Begins a READ COMMITTED transaction regardless of the database's default, because a statement
-- that follows a lock wait must see the holder's changes.
start transaction isolation level read committed
