-- What the command `tenants move` asks each database before it holds anything: where the tenant is,
-- and whether it can move. `tenant_hold.sql` lists the steps of a move, and explains `plan`.

-- On a Citus coordinator: returns the tenant's shard and its node, such as `[102008, "node-2"]`.
-- Returns null in a database that routes no calls to nodes.
create or replace function {schema}.tenant_placement(plan jsonb) returns jsonb
  language plpgsql as $$
begin
  if {schema}.citus_router() is null then
    return null;
  end if;

  return (select jsonb_build_array(p.shardid, 'node-' || p.groupid) from pg_dist_placement p
    where p.shardid = (select {schema}.citus_shard(plan ->> 'tenant')));
end
$$;

-- Returns what this database knows of the tenant in `plan`:
--
--   unfinished  the database's unfinished move, of any tenant
--   finished    the tenant's last finished move
--   holds_work  whether any event or job is held
--   has_trace   whether the tenant has endpoints or schedules here, or rows among 100,000 jobs or
--               the newest 100,000 events
create or replace function {schema}.tenant_standing(plan jsonb) returns jsonb language plpgsql as $$
declare
  wanted text := plan ->> 'tenant';
begin
  return jsonb_build_object(
    'unfinished', (select to_jsonb(m) from {schema}.tenant_move m where m.finished_at is null),

    'finished', (
      select to_jsonb(m) || jsonb_build_object('tenant', wanted)
      from {schema}.tenant_move m
      where m.tenant_hash = sha256(convert_to(wanted, 'UTF8')) and m.finished_at is not null
      order by m.started_at desc limit 1),

    'holds_work',
      exists (select from {schema}.tenant_held_events())
      or exists (select from {schema}.tenant_held_jobs()),

    'has_trace',
      exists (
        select from {schema}.endpoint n
        where n.tenant = wanted
          and not exists (select from {schema}.applied a where a.endpoint_id = n.id))
      or exists (select from {schema}.schedule c where c.tenant = wanted)
      or exists (
        select from (select tenant from {schema}.job limit 100000) j
        where j.tenant = wanted)
      or exists (
        select from (select tenant from {schema}.event order by seq desc limit 100000) e
        where e.tenant = wanted));
end
$$;

-- Returns the subscriptions and kinds that can have jobs of the tenant.
create or replace function {schema}.tenant_needs(plan jsonb) returns jsonb language sql as $$
  select coalesce(jsonb_agg(s.name order by s.name), '[]') from {schema}.subscription s
  where s.deleted_at is null and s.name <> 'webhook.alert'
    and (s.tenant is null
      or {schema}.tenant_moves(s.tenant, plan ->> 'tenant', (plan ->> 'shard')::bigint))
$$;

-- In the source: returns what the move must wait for because it cannot carry it along, or null.
create or replace function {schema}.tenant_obstacle(moving text, shard bigint) returns text
  language plpgsql as $$
begin
  return coalesce(
    -- An unfinished replay of this tenant, or of all, in which case its `tenant` is null. Its jobs
    -- cannot move: they get the replay's id from this database, and inboxes need that id. A replay
    -- that is `finishing` creates no more jobs, so it counts only while the tenant has some.
    (select format('the end or the cancellation of replay %s', r.id)
     from {schema}.replay r
     where r.finished_at is null
       and {schema}.tenant_moves(coalesce(r.tenant, moving), moving, shard)
       and (r.phase <> 'finishing' or exists (
         select from {schema}.job j
         where j.subscription_id = r.subscription_id and j.origin = 'replay'
           and {schema}.tenant_moves(j.tenant, moving, shard)))
     limit 1),

    -- Rows of an adopted outbox that still wait would become events here after the move.
    (select format('the takeover of the outbox %I.%I', a.schema_name, a.table_name)
     from {schema}.adoption a
     where exists (
       select from {schema}.adoption_row r
       where r.adoption_id = a.id and r.problem is null
         and {schema}.tenant_moves(r.tenant, moving, shard))
     limit 1));
end
$$;

-- Returns what `src/admin/tenant_move/survey.rs` compares between the two databases, besides their
-- declarations:
--
--   obstacle                    the result of `tenant_obstacle`
--   subscriptions               the result of `tenant_needs`
--   paused                      the subscriptions that are paused, or whose queue is
--   plain_types                 the types that the other database need not declare, because a
--                               relay would declare them in the same way at their first event
--   job_waiting_without_tenant  a job of the tenant that also waits for events without a tenant,
--                               which do not move
--   own_sources, other_sources  the names of the tenant's webhook sources, and of all others
create or replace function {schema}.tenant_survey(plan jsonb) returns jsonb language plpgsql as $$
declare
  moving text := plan ->> 'tenant';
  shard bigint := plan ->> 'shard';
begin
  return jsonb_build_object(
    'obstacle', {schema}.tenant_obstacle(moving, shard),
    'subscriptions', {schema}.tenant_needs(plan),

    'paused', array(
      select s.name from {schema}.subscription s
      left join {schema}.queue q on q.name = s.queue collate "C"
      where s.deleted_at is null and coalesce(s.paused_at, q.paused_at) is not null
      order by s.name),

    'plain_types', array(
      select t.type from {schema}.event_type t, {schema}.setting s
      where t.exposure = 'internal' and t.schema is null and t.version = 1
        and t.type not like 'postrider.%' and (s.undeclared_types or t.type like 'incoming.%')),

    'job_waiting_without_tenant', (
      select w.job_id from {schema}.job_step w
      where w.subject_hash is not null and w.finished_at is null and w.selection ? 'without_tenant'
        and {schema}.tenant_moves(w.tenant, moving, shard) limit 1),

    'own_sources', array(
      select s.name from {schema}.source s where {schema}.tenant_moves(s.tenant, moving, shard)),
    'other_sources', array(
      select s.name from {schema}.source s
      where not {schema}.tenant_moves(s.tenant, moving, shard)));
end
$$;
