-- A claim tells the keys of a row's jobs apart by a list, if the row stores one.
select j.event_seq, j.id, case
  when coalesce(j.batch_size, 1) <> any(
      array[cardinality(j.{keys}), cardinality(array_remove(j.{keys}, null))]) then
    format('the row of job %s has %s jobs, but the keys %s',
      j.id, coalesce(j.batch_size, 1), left(j.{keys}::text, 100)) end
from {schema}.job j
where j.{keys} is not null
