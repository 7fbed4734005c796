-- A wait ends with an event of its tenant, type and subject. The copy outlives the event, and an erasure
-- changes it.
select w.event_seq, w.job_id, case
  when (w.output ->> 'tenant', w.output ->> 'type', w.output ->> 'subject') is distinct from (w.tenant, w.type, w.subject)
    or (e.tenant, e.type, e.subject) <> (w.tenant, w.type, w.subject) or j.tenant <> w.tenant or e.occurred_at < w.since
  then format('job %s got event %s, for which it did not wait', w.job_id, w.event_seq) end
from {schema}.job_step w
left join {schema}.event e on e.seq = w.event_seq and e.seq > {after_event}
left join {schema}.job j on j.id = w.job_id
where w.event_seq > {after_event} and w.output #> '{headers,postrider-erased}' is null
