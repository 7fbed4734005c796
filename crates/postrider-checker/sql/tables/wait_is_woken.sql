-- A job that is suspended until a deadline has no event that would end one of its waits, unless the wake-up is
-- under way. An event from over a day before the wait may have expired under an earlier retention.
-- A condition's `since` is its last check. Waits with a filter, and jobs that a move holds, are left out.
with waiting as materialized (
  select w.job_id, w.name, w.tenant, w.type, w.subject, w.subject_hash, w.selection, j.event_seq as own_seq,
    greatest(w.since, w.started_at - interval '1 day', now() - least(
      (select event_retention from {schema}.setting), (select min(retention) from {schema}.retention_rule))) as since
  from {steps} w join {schema}.job j on j.id = w.job_id
  where w.finished_at is null and w.subject_hash is not null and w.due_at > now()
    and j.state = 'pending' and j.due_at > now()
    and exists (select from {schema}.job_step x where x.job_id = j.id and x.finished_at is null
      and x.due_at between now() and j.due_at + interval '1 second')
    and j.due_at < now() + interval '100 years'
    and w.kind is distinct from 'children' and w.selection -> 'filter' is null
), missed as (
  select w.job_id, w.name, min(e.seq) as seq
  from waiting w
  -- Joins by tenant too, because many tenants may use one subject.
  cross join lateral (select w.tenant union select '') n(tenant)
  join {schema}.event e on e.tenant = n.tenant and {hears}
  join {schema}.fanout f on f.seq = e.seq and f.occurred_at = e.occurred_at
  left join (select unnest(seqs) as seq from {schema}.wait_feed) fed on fed.seq = e.seq
  where e.seq > {after_event} and e.occurred_at >= w.since and e.headers -> 'postrider-erased' is null
    and e.seq is distinct from w.own_seq
    and not exists (select from {schema}.job_step s where s.job_id = w.job_id and s.event_seq = e.seq)
    and not exists (select from {schema}.awaited_type t
      where (t.type = w.type or w.selection -> 'types' ? t.type) and t.unread_seq is not null)
    and not exists (select from {schema}.wait_call c
      where c.subject_hash = w.subject_hash and w.job_id between c.first_job_id and c.last_job_id)
  group by w.job_id, w.name having count(fed.seq) = 0
)
select m.seq, w.job_id, case when m.seq is not null then
  format('job %s still waits for event %s, and nothing will wake it before its timeout', w.job_id, m.seq) end
from waiting w left join missed m using (job_id, name)
