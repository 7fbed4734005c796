-- The jobs that a fan-out lists exist, unless they may have expired or been purged or erased. No
-- index finds a job within a batch, so this groups instead of joining.
select max(j.seq), j.id, case when count(j.seq) = count(*) then
  format('job %s of event %s is neither unfinished nor in the history', j.id, max(j.seq)) end
from (
  select unnest(f.job_ids) as id, f.seq from {schema}.fanout f
  where f.seq > {after_event} and f.fanned_out_at > greatest(
    (select now() - least(completed_retention, discarded_retention) from {schema}.setting),
    (select max(at) from {schema}.audit where action in ('jobs.purge', 'data.erase_start', 'data.erase')))
  union all
  select id, null from {jobs} j
  union all
  select id, null from {history} h where row_id > {after_job} - 1000) j
where j.id > {after_job}
group by j.id having count(j.seq) > 0
