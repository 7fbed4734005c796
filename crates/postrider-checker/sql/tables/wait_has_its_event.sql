-- A wait ends with an event that it hears. The copy outlives the event, and an erasure changes it.
select w.event_seq, w.job_id, case
  when {hears} is not true or (o.tenant, o.type, o.subject) <> (e.tenant, e.type, e.subject)
    or j.tenant <> w.tenant or o.occurred_at < w.since
  then format('job %s got event %s, for which it did not wait', w.job_id, w.event_seq) end
from {steps} w
cross join lateral (
  select w.output ->> 'tenant', w.output ->> 'type', w.output ->> 'subject') e(tenant, type, subject)
left join {schema}.event o on o.seq = w.event_seq and o.seq > {after_event}
left join {schema}.job j on j.id = w.job_id
where w.event_seq > {after_event} and w.output #> '{headers,postrider-erased}' is null
