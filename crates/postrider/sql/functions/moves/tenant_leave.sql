-- In the source database of a tenant's move: removes what has been copied to the target. The
-- command calls `tenant_end_jobs` for the copied jobs, and then `tenant_leave`, at the end of this
-- file. `tenant_passes.sql` explains the functions `tenant_pass_NAME` and `tenant_window`.
--
-- Nothing of the tenant stays that could run again, or that an erasure would have to find twice.

-- Ends the held jobs that have moved. `plan` has the move's `id`, and in `jobs` a pair
-- `[old id, new id]` for each job. A job loses its data, and its error says where it has gone. An
-- enqueued job loses its key too.
create or replace function {schema}.tenant_end_jobs(plan jsonb) returns jsonb language plpgsql
  set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off as $$
declare
  m {schema}.tenant_move := {schema}.tenant_moving();
  ids bigint[];
begin
  if m.id is distinct from (plan ->> 'id')::uuid then
    return null;
  end if;

  perform set_config('postrider.moving', 'on', true);

  with emptied as (
    update {schema}.job j
    set last_error = format('moved to %s:%s', m.target, p ->> 1), headers = null,
      arguments = case when j.arguments is not null then 'null'::jsonb end,
      key = case when j.event_seq is not null then j.key end
    from jsonb_array_elements(plan -> 'jobs') p
    where j.id = (p ->> 0)::bigint and p ->> 1 is not null and j.due_at > {schema}.tenant_horizon()
    returning j.id
  )

  select array_agg(e.id) into ids from emptied e;

  perform {schema}.cancel_or_stop(id, 'moved', words => null, at => now()) from unnest(ids) id;
  perform {schema}.tenant_delete_job_parts(ids);
  return null;
end
$$;

-- Deletes the steps and attempts of jobs, and their progress among endpoints.
create or replace function {schema}.tenant_delete_job_parts(ids bigint[]) returns void
  language sql as $$
  delete from {schema}.endpoint_fanout x where x.job_id = any(ids);
  delete from {schema}.job_step s where s.job_id = any(ids);
  delete from {schema}.job_attempt a where a.job_id = any(ids)
$$;

-- Deletes the tenant's endpoints. Those of a plan file stay, as in every database of the fleet.
create or replace function {schema}.tenant_pass_delete_endpoints(
  m {schema}.tenant_move, out last text, out waits_for text)
  language plpgsql as $$
declare
  ids bigint[];
begin
  select * into last, ids from {schema}.tenant_window(m, 'endpoint');
  delete from {schema}.endpoint n
    where n.id = any(ids)
      and not exists (select from {schema}.applied a where a.endpoint_id = n.id);
end
$$;

-- Deletes the hashes of the tenant's former endpoints.
create or replace function {schema}.tenant_pass_delete_former_endpoints(
  m {schema}.tenant_move, out last text, out waits_for text)
  language plpgsql as $$
declare
  ids bigint[];
begin
  select * into last, ids from {schema}.tenant_window(m, 'former_endpoint');
  delete from {schema}.former_endpoint f where f.id = any(ids);
end
$$;

-- Deletes the tenant's schedules.
create or replace function {schema}.tenant_pass_delete_schedules(
  m {schema}.tenant_move, out last text, out waits_for text)
  language plpgsql as $$
declare
  ids bigint[];
begin
  select * into last, ids from {schema}.tenant_window(m, 'schedule');
  delete from {schema}.schedule c where c.id = any(ids);
end
$$;

-- Deletes the members of the tenant's groups. Only their groups show whose they are, so this pass
-- comes before `delete_groups`.
create or replace function {schema}.tenant_pass_delete_members(
  m {schema}.tenant_move, out last text, out waits_for text)
  language plpgsql as $$
declare
  pairs jsonb[];
begin
  select * into last, pairs from {schema}.tenant_member_rows(m);
  -- Each `p` is a pair as `tenant_export.sql` describes it, whose element 1 is the member's row.
  delete from {schema}.group_member b using unnest(pairs) p
    where (b.group_id, b.job_id) = ((p #>> '{1,group_id}')::bigint, (p #>> '{1,job_id}')::bigint);
end
$$;

-- Deletes the tenant's groups.
create or replace function {schema}.tenant_pass_delete_groups(
  m {schema}.tenant_move, out last text, out waits_for text)
  language plpgsql as $$
declare
  ids bigint[];
begin
  select * into last, ids from {schema}.tenant_window(m, 'job_group');
  delete from {schema}.job_group g where g.id = any(ids);
end
$$;

-- Deletes the unique keys of the tenant's jobs.
create or replace function {schema}.tenant_pass_delete_unique_keys(
  m {schema}.tenant_move, out last text, out waits_for text)
  language plpgsql as $$
declare
  hashes bytea[];
begin
  select * into last, hashes from {schema}.tenant_unique_window(m);
  delete from {schema}.unique_key u where u.hash = any(hashes);
end
$$;

-- Clears the errors of other tenants' jobs that may quote this tenant, because one call of a
-- handler had jobs of both. Once the tenant's jobs are gone, an erasure could no longer tell that.
-- This runs the erasure's own step for it, with the largest bigint as `last_seq` to select all
-- events.
create or replace function {schema}.tenant_pass_clear_neighbours(
  m {schema}.tenant_move, out last text, out waits_for text)
  language sql as $$
  select e.last::text, null::text from {schema}.erase_neighbours(
    jsonb_build_object('tenant', m.tenant, 'delete', false, 'dry_run', false,
      'last_seq', 9223372036854775807),
    coalesce(m.after_key::bigint, 0)) e
$$;

-- Cancels the deliveries that were not copied, because their endpoint or subscription is deleted.
create or replace function {schema}.tenant_pass_cancel_deliveries(
  m {schema}.tenant_move, out last text, out waits_for text)
  language plpgsql as $$
declare
  ids bigint[];
begin
  select * into last, ids from {schema}.tenant_window(m, 'job');
  perform {schema}.cancel_or_stop(
      j.id, 'deleted', 'its tenant has moved, and its recipient is deleted', now())
    from {schema}.job j
    where j.id = any(ids) and j.event_seq is not null and {can_move(row => j)};
end
$$;

-- Deletes the tenant's finished jobs that were copied.
create or replace function {schema}.tenant_pass_delete_history(
  m {schema}.tenant_move, out last text, out waits_for text)
  language plpgsql as $$
declare
  ids bigint[];
begin
  select * into last, ids from {schema}.tenant_window(m, 'job_history');

  with gone as (
    delete from {schema}.job_history h
    where h.id = any(ids) and {schema}.tenant_history_moves(h)
    returning h.id
  )

  select array_agg(g.id) into ids from gone g;
  perform {schema}.tenant_delete_job_parts(ids);
end
$$;

-- Deletes the tenant's events. They are also deleted from the tables into which maintenance is
-- copying events, which would bring them back when they are attached as partitions.
create or replace function {schema}.tenant_pass_delete_events(
  m {schema}.tenant_move, out last text, out waits_for text)
  language plpgsql as $$
declare
  seqs bigint[];
  times timestamptz[];
  target text;
begin
  select * into last, seqs from {schema}.tenant_window(m, 'event');
  if seqs = '{}' then
    return;
  end if;

  -- The range finds the events by an index, and the list only filters them. `is true` keeps the
  -- list from becoming a join, which would probe every partition for each event.
  times := array(
    select distinct e.occurred_at from {schema}.event e
    where e.seq between seqs[1] and seqs[cardinality(seqs)]
      and (e.seq in (select unnest(seqs))) is true);
  perform {schema}.stop_copies(array(select distinct t::date from unnest(times) t));

  delete from {schema}.record_key k
    where k.occurred_at = any(times) and (k.seq in (select unnest(seqs))) is true;

  -- The three tables, and the copies that are no partitions yet. $1 is `seqs`, used as above.
  for target in
    select unnest('{fanout_failure,fanout,event}'::text[])
    union all
    select c.relname::text from pg_class c
    where c.relnamespace = {schema_literal}::regnamespace and c.relkind = 'r'
      and not c.relispartition and c.relname ~ '^(event|fanout)_[0-9]{8}'
  loop
    execute format('delete from %s.%I t where t.seq between $1[1] and $1[cardinality($1)]
        and (t.seq in (select unnest($1))) is true', {schema_literal}, target) using seqs;
  end loop;
end
$$;

-- Resets the tenant's lanes. They are not deleted, because some have other tenants' jobs. Engines
-- delete empty lanes.
create or replace function {schema}.tenant_pass_reset_lanes(
  m {schema}.tenant_move, out last text, out waits_for text)
  language plpgsql as $$
declare
  ids bigint[];
begin
  select * into last, ids from {schema}.tenant_window(m, 'lane');
  update {schema}.lane l
    set tenant = null, key = null, next_due_at = now(), version = l.version + 1,
      held = null, held_reason = null, held_until = null, held_at = null, held_job_id = null,
      running_max = null, rate_jobs = null, rate_per_ms = null
    where l.id = any(ids)
      and (select s.lane_by from {schema}.subscription s where s.id = l.subscription_id)
        <> 'subscription';
end
$$;

-- Deletes the tenant's backlog limits.
create or replace function {schema}.tenant_pass_delete_limits(
  m {schema}.tenant_move, out last text, out waits_for text)
  language plpgsql as $$
begin
  perform {schema}.limit_backlog(l.scope, l.name, backlog_max => null) from {schema}.backlog_limit l
    where l.scope = 'tenant' and {schema}.tenant_moves(l.name, m.tenant, m.shard);
end
$$;

-- Removes all that was copied, and ends the move in this database.
create or replace function {schema}.tenant_leave(plan jsonb) returns jsonb language plpgsql as $$
begin
  perform set_config('postrider.moving', 'on', true);
  return {schema}.tenant_advance(plan, array[
    'delete_unique_keys', 'delete_limits', 'delete_former_endpoints', 'delete_schedules',
    'delete_endpoints', 'delete_members', 'delete_groups', 'clear_neighbours', 'cancel_deliveries',
    'delete_history', 'delete_events', 'reset_lanes', 'finish']);
end
$$;
