-- The jobs of a malformed batch cannot be found, claimed or retried.
select j.event_seq, j.id, format('the batch of job %s ', j.id) || case
  when (j.batch_size >= 2 and j.batch_size = all(array[cardinality(array_remove(j.ids, null)),
      cardinality(array_remove(j.seqs, null)), cardinality(array_remove(j.times, null))])) is not true then
    format('has the size %s, but %s ids, %s events and %s times', coalesce(j.batch_size, 1),
      coalesce(cardinality(j.ids), 0), coalesce(cardinality(j.seqs), 0), coalesce(cardinality(j.times), 0))
  when (j.id, j.event_seq, j.event_occurred_at) is distinct from (j.ids[1], j.seqs[1], j.times[1]) then
    'does not begin with that job and its event'
  when j.ids <> array(select distinct unnest(j.ids) order by 1) then 'is not in the order of its ids'
  when j.ids[j.batch_size] >= j.id + 1000 then
    format('holds job %s, which is too far from it to be found', j.ids[j.batch_size])
  when j.state not in ('pending', 'running', 'completed') then
    format('is %s, which only a single job can be', j.state) end
from (
  select id, event_seq, event_occurred_at, state, batch_size, (batch).* from {schema}.job
  where num_nonnulls(batch_size, batch) > 0
  union all
  select id, event_seq, event_occurred_at, state, batch_size, (batch).* from {schema}.job_history
  where num_nonnulls(batch_size, batch) > 0 and id > {after_job}) j
