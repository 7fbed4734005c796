-- The jobs of a batch run together, so in an ordered lane no two may have the same key.
select j.event_seq, j.id, (
  select format('jobs %s and %s of one key are in the same batch', min(m.id), max(m.id))
  from unnest((j.batch).ids, (j.batch).seqs, (j.batch).times) m(id, seq, at)
  cross join lateral (
    select e.tenant, e.key from {schema}.event e where e.seq = m.seq and e.occurred_at = m.at limit 1) e
  group by e.tenant, e.key having count(*) > 1 limit 1)
from {schema}.job j
where j.batch_size is not null and j.place is not null
