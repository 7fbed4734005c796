-- An event ends one wait of a job at most, and none of its own delivery.
select w.event_seq, w.job_id, case
  when w.waits > 1 then format('event %s ended %s waits of job %s', w.event_seq, w.waits, w.job_id)
  when j.id is not null then format('event %s ended a wait of its own delivery, job %s', w.event_seq, w.job_id) end
from (
  select job_id, event_seq, count(*) as waits from {schema}.job_step
  where event_seq > {after_event} group by job_id, event_seq) w
left join (
  select id, event_seq from {schema}.job
  union all
  select id, event_seq from {schema}.job_history where id > {after_job}) j on (j.id, j.event_seq) = (w.job_id, w.event_seq)
