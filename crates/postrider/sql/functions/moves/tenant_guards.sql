-- Triggers that refuse what would undo a tenant's move to another database, or be lost in it. As
-- triggers, they apply to every program. `tenant_hold.sql` explains the move, with its *source*,
-- its *target* and the *switch* of the tenant's writes from one to the other.

-- A trigger after a delete from `job_discarded`: refuses the retry of a job that has moved, which
-- would then run in both databases. The statement `children_retry.sql` has no check of its own, and
-- a worker that has lost its lease can still send it.
create or replace function {schema}.refuse_moved_job() returns trigger
  language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
begin
  -- A retry deletes the job from the history and inserts it into `job`. A plain delete is allowed.
  -- The error of a moved job is `moved to DATABASE:ID`, which completes the message.
  if ({reason_of(job => old)}) = 'moved'
      and exists (select from {schema}.job j where j.id = old.id) then
    raise object_not_in_prerequisite_state
      using message = format('job %s has %s', old.id, old.last_error),
      hint = 'It continues there, and cannot be retried here.';
  end if;
  return null;
end
$$;

-- A trigger that refuses a change which a move would lose. In the move's source, that is any change
-- of the tenant's endpoints, secrets, webhook sources and groups after the switch. In the target,
-- it is a change of an endpoint from a plan file, because the copy will replace that endpoint.
create or replace function {schema}.refuse_change_in_move() returns trigger
  language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
declare
  m {schema}.tenant_move := {schema}.tenant_moving();
  changed_tenant text;
  changed_endpoint_id bigint;
begin
  -- No move is under way, or the change is the move's own.
  if m.id is null or current_setting('postrider.moving', true) = 'on' then
    return null;
  elsif tg_table_name = 'endpoint_secret' then
    select n.id, n.tenant into changed_endpoint_id, changed_tenant
      from {schema}.endpoint n
      where n.id = new.endpoint_id;
  else
    changed_tenant := coalesce(new.tenant, old.tenant);
    if tg_table_name = 'endpoint' then
      changed_endpoint_id := coalesce(new.id, old.id);
    end if;
  end if;

  -- Other tenants are not concerned. A change of a group is part of an application's transaction,
  -- and gets the same error as new work after the switch. Only the source has a `switched_at`, and
  -- `applied` lists the endpoints of plan files.
  if not {schema}.tenant_moves(changed_tenant, m.tenant, m.shard) then
    return null;
  elsif m.switched_at is not null and tg_table_name = 'job_group' then
    raise serialization_failure using message = 'the tenant has moved to the database ' || m.target,
      hint = 'Repeat the transaction there.';
  elsif m.switched_at is not null
      or m.is_target
        and exists (select from {schema}.applied a where a.endpoint_id = changed_endpoint_id) then
    perform {schema}.refuse('PR002', 'tenant',
      format('tenant: is moving from %s to %s', m.source, m.target),
      'Make the change in the new database, once the move has finished.');
  end if;

  return null;
end
$$;
