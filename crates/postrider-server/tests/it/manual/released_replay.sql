-- Creates jobs for the past events that a subscription did not receive. A script for psql;
-- docs/operating/replay.md describes its variables.
\set ON_ERROR_STOP on
\set QUIET on
\if :{?schema} \else \set schema postrider \endif
\if :{?until} \else \set until infinity \endif

begin isolation level read committed;
set local search_path = :"schema", pg_temp;
-- A new subscription has no statistics, and nested loops would scan its jobs once for each event.
set local enable_nestloop = off;
set local jit = off;
set local replay.subscription = :'subscription';

do $$
begin
  -- One replay at a time, so that each sees the jobs of the previous one.
  perform pg_advisory_xact_lock(hashtextextended('postrider replay', 0));
  -- The routing lock keeps retention from deleting an event while its job is created.
  if not share_routing((select version from routing)) then
    raise 'a declaration or retention is in progress' using hint = 'Run this again.';
  end if;
  perform from subscription
  where name = current_setting('replay.subscription') and deleted_at is null
    and source = 'events' and sink <> 'webhook';
  if not found then
    raise 'there is no subscription "%" to replay to', current_setting('replay.subscription')
      using hint = 'See `postrider subscriptions list`. For webhooks, use `deliveries redeliver`.';
  end if;
end
$$;

with created as (
  insert into job (event_seq, event_occurred_at, due_at, created_at, subscription_id, origin,
    priority, tenant, lane_id, place)
  select e.seq, e.occurred_at, now(), now(), s.id, 'replay', s.priority, e.tenant,
    lane_of(s.id, s.lane_by, e.tenant, e.key),
    case when s.lane_on_failure is not null then e.seq end
  from subscription s
  join route r on r.subscription_id = s.id
  join event e on e.type = r.type and (s.tenant is null or s.tenant = e.tenant)
  join fanout f on f.seq = e.seq and f.occurred_at = e.occurred_at
  where s.name = :'subscription' and s.deleted_at is null
    and e.occurred_at >= :'since' and e.occurred_at < :'until'
    and f.occurred_at >= :'since' and f.occurred_at < :'until'
    and not f.skipped and s.id <> all(f.subscription_ids)
    and not exists (select from job j where j.subscription_id = s.id and j.event_seq = e.seq)
    and not exists (
      select from job_history h where h.subscription_id = s.id and h.event_seq = e.seq)
    and (s.filter is null or filter_verdict(s.filter, jsonb_build_object('id', e.id, 'type', e.type,
      'tenant', e.tenant, 'subject', e.subject, 'key', e.key, 'occurred_at', e.occurred_at,
      'data', e.data, 'headers', coalesce(e.headers, '{}'))) is null)
  order by e.seq
  returning subscription_id, lane_id
), called as (
  insert into lane_call (subscription_id, lane_id, due_at)
  select distinct subscription_id, lane_id, now() from created where lane_id is not null
)
select count(*) as jobs from created \gset
commit;
\echo created jobs: :jobs
