-- The JSON payloads of jobs and of the events that they have waited for, and the results of their steps.
-- $1 job ids, $2 maximum size of a payload's text in bytes.
-- Indexes: the primary keys of job, job_history, job_step and event, one probe per job.
select w.id, w.arguments, e.data, coalesce(e.headers, w.headers) as headers, array(
  select unnest(case when s.event_seq is null then array[s.output] else array[s.output -> 'data', s.output -> 'headers'] end)
  from {schema}.job_step s where s.job_id = w.id and s.name <> '') as of_steps
from (
  select n.id, j.arguments, j.headers, coalesce(m.event_seq, j.event_seq) as event_seq,
    coalesce(m.event_occurred_at, j.event_occurred_at) as event_occurred_at
  from (select distinct unnest($1) as id) n cross join {schema}.row_of(n.id) r(id) cross join lateral (
    select j.event_seq, j.event_occurred_at, j.arguments, j.headers, j.batch from {schema}.job j where j.id = r.id
    union all
    select h.event_seq, h.event_occurred_at, h.arguments, h.headers, h.batch from {schema}.job_history h where h.id = r.id
    limit 1) j
  left join {schema}.members(j.batch) m on m.id = n.id) w
left join {schema}.event_at(w.event_seq, w.event_occurred_at) e on true
where (w.event_seq is null or e.seq is not null and e.body is null)
  and (select sum(s.bytes) > $2
      or bool_or(s.event_seq is not null and (s.output ? 'body' or s.output -> 'headers' ? 'postrider-erased'))
    from {schema}.job_step s where s.job_id = w.id) is not true
  -- The stored size is cheap to know, but may be that of a compressed value.
  and case when coalesce(pg_column_size(w.arguments), 0) + coalesce(pg_column_size(e.data), 0) <= $2
    then octet_length(concat(w.arguments, e.data)) <= $2 end
