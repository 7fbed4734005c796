-- Pauses the periodic jobs that a strict app has dropped, once no process declares them.
--
-- The tables are small. Always one row.
select {schema}.pause_dropped() as names
