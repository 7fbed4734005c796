-- The jobs that a fan-out lists exist, unless they may have expired or been purged or erased.
select f.seq, u.id, case when j.id is null and h.id is null then
  format('job %s of event %s is neither unfinished nor in the history', u.id, f.seq) end
from {schema}.fanout f cross join unnest(f.job_ids) u(id)
left join {schema}.job j on j.id = u.id
left join {schema}.job_history h on h.id = u.id and h.id > {after_job}
where f.seq > {after_event} and u.id > {after_job} and f.fanned_out_at > greatest(
  (select now() - least(completed_retention, discarded_retention) from {schema}.setting),
  (select max(at) from {schema}.audit where action in ('jobs.purge', 'data.erase_start', 'data.erase')))
