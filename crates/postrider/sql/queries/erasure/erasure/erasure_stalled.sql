-- Lists up to 100 unfinished erasures that nobody has continued for between ten minutes and 30
-- days.
--
-- The table is small. No row: there are none.
select concat(e.id, ' (' || e.reference || ')') as name
from {schema}.erasure e
where {now} - e.continued_at between interval '10 minutes' and interval '30 days'
order by e.id limit 100
