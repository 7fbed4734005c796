-- Explains why a job's wait has got no event, by finding the events that nearly ended it. It takes
-- the job's latest wait that is open or has timed out, and returns the newest event for each
-- reason. Those events may belong to any tenant.
--
-- No index finds events by their subject. Events of the awaited types are found through
-- `listed_event`, if they have the job's tenant or none. All others are found only among the newest
-- events.
--
-- Parameters:
--   :job_id    bigint
--   :scan_max  bigint  how many of the newest events to search
--
-- Indexes: a_step_is_stored_once, the primary key of listed_event, and that of event, backwards.
--
-- No row: the job has no such wait, or no such event was found.
with
-- The wait. `second_tenant` is '' if it also hears events without a tenant, and otherwise its own
-- tenant again. `own_seq` is the event that its job delivers, if any.
wait as materialized (
  select w.name, w.tenant, w.subject, w.due_at, w.finished_at, j.event_seq as own_seq,
    case when w.kind is null then w.since end as since,
    coalesce(w.selection -> 'types', jsonb_build_object(w.type, null)) as types,
    (w.selection ->> 'filter')::jsonpath as filter,
    case when w.selection -> 'without_tenant' = 'true' then '' else w.tenant end as second_tenant,
    (select min(s.started_at) from {schema}.job_step s where s.job_id = :job_id) as first_step_at
  from {schema}.job_step w
  cross join {find_job(id => :job_id)} j
  where w.job_id = :job_id
    and w.type is not null
    and (w.kind is null or w.kind = 'condition')
    and not {has_heard_event(step => w)}
    and coalesce(w.output, 'null') = 'null'
  order by w.started_at desc
  limit 1
),

-- Some of the declared types that the wait hears.
heard as materialized (
  select t.type
  from wait w
  cross join jsonb_each_text(w.types) wanted(type, pattern)
  cross join lateral (
    select wanted.type where wanted.pattern is null
    union all
    select declared.type::text collate "default"
    from {schema}.event_type declared
    where wanted.pattern is not null and declared.type ~ wanted.pattern) t
  limit 100
),

-- Events about the wait's subject: up to 20 listed ones, and up to 20 of the newest events.
candidates as materialized (
  (select listed.seq, listed.occurred_at
   from wait w
   cross join heard t
   cross join lateral (select w.tenant union select '') tenants(tenant)
   cross join lateral (
     select listed.seq, listed.occurred_at
     from {schema}.listed_event listed
     where listed.subject_hash = {schema}.subject_hash(tenants.tenant, t.type, w.subject)
     order by listed.occurred_at desc, listed.seq desc
     limit 5) listed
   order by listed.seq desc
   limit 20)
  union
  (select e.seq, e.occurred_at
   from (
     select e.seq, e.occurred_at, e.subject
     from {schema}.event e
     where exists (select from wait)
     order by e.seq desc
     limit :scan_max) e
   where e.subject = (select subject from wait)
   limit 20)
),

-- The candidates, each with the reason why it did not count, or with null if it was no near miss.
judged as materialized (
  select w.name, e.seq, e.type::text, e.tenant::text, e.occurred_at,
    case
      -- The event has another type.
      when not exists (
        select from jsonb_each_text(w.types) wanted(type, pattern)
        where e.type = wanted.type or e.type ~ wanted.pattern)
        -- That is reported only between the job's first step and the end of the wait. Earlier
        -- events about the subject usually led to the job, and later ones came from it.
        then case
          when e.tenant in (w.tenant, '')
            and e.occurred_at between w.first_step_at and coalesce(w.finished_at, 'infinity')
            then 'other_type'
        end
      when e.tenant not in (w.tenant, w.second_tenant)
        then case when e.tenant = '' then 'no_tenant' else 'other_tenant' end
      when e.occurred_at < w.since then 'too_early'
      -- A filter would take too long on large payloads.
      when pg_column_size(e.data) > 262144 and w.filter is not null then null
      -- The verdict is null if the event passes, 'no' if it does not, and otherwise an error.
      when {filter_verdict(filter => w.filter, event => e)} <> 'no' then 'filter_error'
      when {filter_verdict(filter => w.filter, event => e)} is not null
        -- An error within a comparison is not raised, but makes the result null.
        then case jsonb_path_query_first_tz({filter_document(event => e)}, w.filter, silent => true)
          when 'null' then 'filter_error' else 'filter'
        end
      when e.occurred_at > least(w.due_at, w.finished_at) and w.finished_at is not null
        then 'too_late'
    end as reason
  from wait w
  cross join candidates c
  cross join {schema}.event_at(c.seq, c.occurred_at) e
  where e.subject = w.subject
    -- Leaves out the job's own event, erased events, the events about the job's end, and those
    -- that have ended one of its waits.
    and e.seq is distinct from w.own_seq
    and e.headers -> 'postrider-erased' is null
    and e.headers ->> 'postrider-discarded-job' is distinct from :job_id::text
    and e.headers ->> 'postrider-cancelled-job' is distinct from :job_id::text
    and not exists (
      select from {schema}.job_step s where s.job_id = :job_id and s.event_seq = e.seq)
)

select distinct on (reason) * from judged where reason is not null order by reason, seq desc
