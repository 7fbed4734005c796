-- A claim tells the keys of a row's jobs apart by their hashes, if the row stores any.
select j.event_seq, j.id, case
  when coalesce(j.batch_size, 1) <> any(
      array[cardinality(j.key_hashes), cardinality(array_remove(j.key_hashes, null))]) then
    format('the row of job %s has %s jobs, but the key hashes %s',
      j.id, coalesce(j.batch_size, 1), left(j.key_hashes::text, 100)) end
from {schema}.job j
where j.key_hashes is not null
