-- Deletes a tenant's or subject's data in one transaction. A script for psql; docs/erasure.md
-- describes its variables. It rolls back unless `-v commit=yes` is given.
--
-- Engines may keep running. Rows are deleted in the order in which engines create them (owed rows,
-- jobs, history), so work that moves on meanwhile is caught by a later statement.
\set ON_ERROR_STOP on
\set QUIET on
\if :{?schema} \else \set schema postrider \endif
\if :{?commit} \else \set commit no \endif

begin isolation level read committed;
set local search_path = :"schema", pg_temp;
set local lock_timeout = '5s';
set local jit = off;

create temporary table wanted on commit drop as
select ''::text as tenant, null::text as subject, null::jsonb as payload,
  not (:{?subject} or :{?payload}) as is_whole_tenant, :{?tenant} as has_tenant;
\if :{?tenant} \\ update wanted set tenant = :'tenant'; \endif
\if :{?subject} \\ update wanted set subject = :'subject'; \endif
\if :{?payload} \\ update wanted set payload = :'payload'; \endif

create temporary table erased_event (seq bigint primary key) on commit drop;
create temporary table erased_job (
  id bigint, subscription_id integer, lane_id bigint, last_error text
) on commit drop;
create temporary table erased_endpoint (id bigint) on commit drop;

do $$
declare
  w record;
  -- Names of the tenant's own subscriptions.
  names text[];
  -- Maintenance copies events into side tables before it replaces a partition.
  event_tables text[] := array(
    select relname from pg_class
    where relnamespace = (select relnamespace from pg_class where oid = 'event'::regclass)
      and relkind in ('r', 'p') and not relispartition and relname ~ '^event(_\d{8}(_kept)?)?$');
  event_table text;
  alert_kinds integer[] := array(select id from subscription where name = 'webhook.alert');
  job_ids bigint[];
  next_job bigint;
  busy_job bigint;
begin
  select * into w from wanted;
  -- An unset shell variable must not select everything.
  if (w.is_whole_tenant or w.has_tenant) and w.tenant = '' or w.subject = '' then
    raise 'the tenant or subject is missing or empty'
      using hint = 'Pass -v tenant=NAME, -v subject=SUBJECT or both.';
  end if;
  if jsonb_typeof(w.payload) <> 'object' or not w.payload
      @? 'strict $.** ? (@.type() == "number" || @.type() == "string" && @ != "")' then
    raise 'payload must be a JSON object with an identifying value, such as {"customer_id": 7}';
  end if;
  names := array(select name from subscription
    where w.is_whole_tenant and tenant = w.tenant and deleted_at is null);
  if names <> '{}' then
    raise 'the tenant still has subscriptions: %', array_to_string(names, ', ')
      using hint = 'Delete each with `postrider subscriptions delete NAME`.';
  end if;
  names := array(select name from subscription where w.is_whole_tenant and tenant = w.tenant
    except select name from subscription where deleted_at is null);

  foreach event_table in array event_tables loop
    execute format('with gone as (
        delete from %I where tenant = $1 and ($2 or $3 in (subject, key) or data @> $4)
        returning seq)
      insert into erased_event select seq from gone on conflict do nothing', event_table)
    using w.tenant, w.is_whole_tenant, w.subject, w.payload;
  end loop;
  analyze erased_event;
  delete from owed where seq in (table erased_event);
  delete from fanout_failure where seq in (table erased_event);
  delete from fanout where seq in (table erased_event);
  delete from record_key where seq in (table erased_event);

  -- Repeat until one snapshot shows no job: a retry or a webhook fan-out may have been under way.
  for pass in 1..10 loop
    job_ids := array(
      select j.id
      from (select id, subscription_id, tenant, event_seq, key, arguments from job
        union all
        select id, subscription_id, tenant, event_seq, key, arguments from job_history) j
      left join erased_event e on e.seq = j.event_seq
      where case when j.subscription_id = any(alert_kinds)
        then w.is_whole_tenant and (j.arguments #>> '{details,tenant}' = w.tenant
          or j.arguments ->> 'about' = any(names))
        else j.tenant = w.tenant and (w.is_whole_tenant or e.seq is not null
          or j.event_seq is null and (j.key = w.subject or j.arguments @> w.payload)) end);
    exit when job_ids = '{}';
    if pass = 10 then
      raise 'new jobs keep arriving' using hint = 'Stop recording and enqueueing for this customer.';
    end if;
    -- Running jobs get three seconds to finish. Waiting for their locks could deadlock an engine.
    for try in 1..30 loop
      -- One at a time: a longer statement would also lock the jobs that start while it runs.
      for next_job in select id from job where id in (select unnest(job_ids)) order by id loop
        with gone as (
          delete from job where id = (
            select id from job where id = next_job and state = 'pending' for update skip locked)
          returning *)
        insert into erased_job select id, subscription_id, lane_id, last_error from gone;
      end loop;
      select id into busy_job from job where id in (select unnest(job_ids));
      exit when busy_job is null;
      perform pg_sleep(0.1);
    end loop;
    if busy_job is not null then
      raise 'job % is still running or locked', busy_job
        using hint = 'Wait for it or cancel it, then run this again.';
    end if;
    with gone as (delete from job_history where id in (select unnest(job_ids)) returning *)
    insert into erased_job select id, subscription_id, null, last_error from gone;
  end loop;
  analyze erased_job;
  -- Attempts can outlive their job's history, and nothing then says whose they were.
  delete from job_attempt a
  where not exists (select from job j where j.id = a.job_id)
    and not exists (select from job_history h where h.id = a.job_id);
  delete from unique_key where job_id in (select id from erased_job);
  delete from endpoint_fanout where job_id in (select id from erased_job);

  -- Audit entries keep their time and action.
  update audit set target = 'erased'
  where case when w.is_whole_tenant
    then starts_with(substring(target from '^subscription/[^/]+/(.*)'), w.tenant || '/')
      or target = 'tenant/' || w.tenant
      or strpos(target || ',', ', tenant ' || w.tenant || ',') > 0
      or substring(target from '^(?:subscription/|jobs of )([^/,]+)') = any(names)
    else substring(target from '^subscription/[^/]+/(.*)') = w.tenant || '/' || w.subject end;

  -- Engines wait for the remaining rows, so they are locked last.
  if w.is_whole_tenant then
    update audit set actor = 'erased' where via = 'portal' and actor = 'tenant ' || w.tenant;
    with gone as (delete from endpoint where tenant = w.tenant returning id)
    insert into erased_endpoint table gone;
    delete from alert where details ->> 'tenant' = w.tenant or about = any(names);
    delete from applied
    where subscription_id in (select id from subscription where tenant = w.tenant);
    delete from routing_history
    where source = 'subscription' and key in (select id::text from subscription where tenant = w.tenant);
    update subscription
    set name = 'erased-' || id, tenant = null, filter = null, settings = '{}',
      filter_error = null, filter_error_at = null
    where tenant = w.tenant and deleted_at is not null;
    -- Triggers have just saved the old settings of these endpoints and subscriptions.
    delete from routing_history where settings ->> 'tenant' = w.tenant;
  end if;
  update subscription set filter_error = null, filter_error_at = null
  where (id, filter_error) in (select subscription_id, last_error from erased_job);
  update periodic set last_error = null where last_job_id in (select id from erased_job);

  -- Lanes are reset, not deleted, because they may have other jobs. Engines delete empty lanes.
  with named as (
    select l.id, l.held_job_id, l.tenant = w.tenant and case when w.is_whole_tenant
      then s.lane_by is distinct from 'subscription'
      else l.key = w.subject and s.lane_by = 'key' and s.name <> 'webhook.delivery' end as is_own
    from lane l join subscription s on s.id = l.subscription_id)
  update lane l
  set tenant = null, key = null, next_due_at = now(), version = l.version + 1,
    held = null, held_reason = null, held_until = null, held_at = null, held_job_id = null,
    running_max = case when not n.is_own then l.running_max end,
    rate_jobs = case when not n.is_own then l.rate_jobs end,
    rate_per_ms = case when not n.is_own then l.rate_per_ms end
  from named n
  where l.id = n.id and (n.is_own or n.held_job_id in (select id from erased_job));
  insert into lane_call (subscription_id, lane_id, due_at)
  select distinct subscription_id, lane_id, now() from erased_job where lane_id is not null;
end
$$;

select format('events: %s, jobs: %s, endpoints: %s', (select count(*) from erased_event),
  (select count(*) from erased_job), (select count(*) from erased_endpoint)) as counts \gset
\if :commit
  insert into audit (at, actor, via, action, target)
  values (now(), session_user, 'cli', 'data.erase', :'counts');
  commit;
  \echo deleted :counts
\else
  rollback;
  \echo would delete :counts
\endif
