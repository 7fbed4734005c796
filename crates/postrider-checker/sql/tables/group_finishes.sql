-- A closed group finishes soon after its last job. A purge or an erasure hides when that job ended.
select null::bigint, null::bigint, case when g.closed_at < {deadline}
    and not exists (
      select from {schema}.group_member m join {schema}.job j on j.id = m.job_id where m.group_id = g.id)
    and not exists (
      select from {schema}.group_member m join {schema}.job_history h on h.id = m.job_id
      where m.group_id = g.id and h.finished_at >= {deadline})
    and not exists (select from {schema}.audit
      where at >= {deadline} and action in ('jobs.purge', 'data.erase_start', 'data.erase'))
  then format('group %s has not finished, although it is closed and its jobs have ended; '
    'check that an engine of this version runs, and that no open transaction adds to it', g.id) end
from {schema}.job_group g where g.finished_at is null and g.closed_at is not null
