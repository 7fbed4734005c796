-- The cases of the load `steps`, by rule: their number, and the first problem if there is one. Groups are
-- counted from the jobs' arguments, not from Postrider's list of members.
with member as materialized (
  select h.id, h.state, h.tenant, h.arguments, (h.arguments ->> 0)::bigint as process_id, h.arguments ->> 1 as name
  from postrider.job_history h join postrider.subscription s on s.id = h.subscription_id where s.name = 'member'
), effect as materialized (
  select process_id, name, count(*) as times, min(input::text)::jsonb as input from torture.step_effect group by 1, 2
), cases(rule, problem) as (
  select 'step', case when coalesce(e.times, 0) not between coalesce(d.fewest, 0) and coalesce(d.most, 0) then
    format('step `%s` of process %s took effect %s times', name, process_id, coalesce(e.times, 0)) end
  from (
    select id, unnest('{reserve,charge,split,finish}'::text[]), 1, 1 from torture.process
    union all
    select process_id, name, (state = 'completed')::integer, (state <> 'cancelled')::integer from member
  ) d(process_id, name, fewest, most)
  full join effect e using (process_id, name)
  union all
  select 'wait', case when e.input is distinct from coalesce(to_jsonb(p.signal_id), '"a signal"') then
    format('process %s got %s instead of the event %s, recorded %s the start of its wait',
      p.id, coalesce(e.input #>> '{}', 'nothing'), p.signal_id, p.timing) end
  from torture.process p left join effect e on e.process_id = p.id and e.name = 'split'
  union all
  select 'group', case when (v.events, e.input) is distinct from (1, m.counts) then
    format('the group of process %s ended as %s, but has %s events, and the process got %s',
      m.process_id, m.counts, coalesce(v.events, 0), coalesce(e.input::text, 'nothing')) end
  from (
    select process_id, jsonb_build_object('total', count(*), 'completed', count(*) filter (where state = 'completed'),
      'discarded', count(*) filter (where state = 'discarded'),
      'cancelled', count(*) filter (where state = 'cancelled')) as counts
    from member group by process_id) m
  left join (select subject, count(*) as events from postrider.event where type = 'process.joined' group by 1) v
    on v.subject = 'process:' || m.process_id
  left join effect e on e.process_id = m.process_id and e.name = 'finish'
  union all
  select 'discard-event', case when m.state is null then format('a discard event of job %s matches no discard', id)
    when v.events is distinct from 1 then format('job %s was discarded with %s events', id, coalesce(v.events, 0)) end
  from (select * from member where state = 'discarded') m
  full join (
    select (headers ->> 'postrider-discarded-job')::bigint as id, tenant, data as arguments, count(*) as events
    from postrider.event where type = 'member.discarded' group by 1, 2, 3) v using (id, tenant, arguments)
)
select rule, count(*), min(problem) from cases group by rule
