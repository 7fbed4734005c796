-- Unique jobs, which `enqueue` creates with `unique_by`. A row of `unique_key` stands for a kind, a
-- tenant and some arguments, and names the job that has them. A new job is inserted only if it gets
-- that key. If the key's job still counts, by its state and age, that job is the *duplicate*, and
-- `enqueue` returns it instead.

-- Returns an unfinished job's state, as `unique_states` sees it. A pending job that has stored
-- steps counts as running: it will not repeat those steps, so it cannot do the work of a new job.
create or replace function {schema}.unique_state(job_id bigint, state {schema}.job_state)
  returns text language plpgsql stable as $$
begin
  return case when {has_named_step(job_id => unique_state.job_id)}
    then 'running' else state::text end;
end
$$;

-- Returns what makes a job unique among those of its kind, as an array: its tenant, whether all
-- arguments count, and the arguments that count.
create or replace function {schema}.unique_identity(
  tenant text, arguments jsonb, unique_by text[], batch_position integer)
  returns jsonb language plpgsql as $$
declare
  chosen jsonb;
  missing text;
begin
  if array_position(unique_by, null) is not null or cardinality(unique_by) > 20 then
    perform {schema}.refuse('PR002', 'unique_by',
      'unique_by: at most 20 argument names are allowed', null, batch_position);
  end if;

  if unique_by = '{*}' then
    chosen := arguments;
  else
    select n into missing from unnest(unique_by) n
      where jsonb_typeof(arguments) <> 'object' or not arguments ? n limit 1;
    if missing is not null then
      perform {schema}.refuse('PR002', 'unique_by',
        format('unique_by: the arguments have no %s', to_json(missing)),
        'List top-level arguments. Use {*} for all of them, or {} for one job per kind.',
        batch_position);
    end if;

    select coalesce(jsonb_object_agg(n, arguments -> n), '{}') into chosen
      from (select distinct n from unnest(unique_by) n) names;
  end if;

  return jsonb_build_array(tenant, unique_by = '{*}', chosen);
end
$$;

-- Computes a job's unique key, from the id or the name of its kind. The planner inlines this
-- function.
create or replace function {schema}.unique_hash(kind jsonb, identity jsonb) returns bytea
  language sql stable as $$
  select sha256(convert_to((jsonb_build_array(kind) || identity)::text, 'UTF8'))
$$;

-- Claims the unique key `hash` for `new_job`. Returns the existing job that it duplicates, or null
-- if the new job got the key. Only jobs in `states` count as duplicates, and with `unique_for` only
-- those that were enqueued within that time.
--
-- A pending duplicate is locked, so that it runs after this transaction and sees its changes. That
-- is a share lock, unless `will_change` says that the caller will update the job. It then takes the
-- update's lock at once, because two callers that both upgraded a share lock would deadlock.
--
-- A running job may lose the key to a new job, then fail and become pending again. The key
-- therefore lists its earlier unfinished jobs, which count as duplicates too.
--
-- `portable_hash` and `tenant_hash` are only stored, for the move of a tenant.
create or replace function {schema}.claim_unique_key(
  hash bytea, new_job bigint, states text[], unique_for interval, at timestamptz,
  will_change boolean, portable_hash bytea, tenant_hash bigint)
  returns bigint language plpgsql as $$
declare
  stored {schema}.unique_key%rowtype;
  duplicate_id bigint;
  found_state text;
  -- Whether the key's job may be returned while it is pending: this transaction has locked it, or
  -- needs no lock because `states` has 'running', so that the job counts even once it has started.
  was_locked boolean;
  -- If finished jobs count for `unique_for`, the new job counts until this time, even once its
  -- history is deleted. Otherwise this is null.
  lasts_until timestamptz := case when states && '{completed,discarded,cancelled}'
    then at + unique_for end;
begin
  -- Each round that loses a race with another transaction starts again.
  loop
    was_locked := 'running' = any(states);

    -- Takes the key if it is free.
    insert into {schema}.unique_key as u
      (hash, job_id, enqueued_at, looked_at, kept_until, portable_hash, tenant_hash)
    values (
      claim_unique_key.hash, new_job, at, at, lasts_until, claim_unique_key.portable_hash,
      claim_unique_key.tenant_hash)
    on conflict do nothing;
    if found then
      return null;
    end if;

    select u.* into stored from {schema}.unique_key u where u.hash = claim_unique_key.hash;
    -- The key may have been deleted between the two statements, in which case it is free again.
    continue when not found;

    -- Returns the key's job if it is recent enough and in one of the states.
    if unique_for is null or stored.enqueued_at > at - unique_for then
      if not 'running' = any(states) then
        if will_change then
          perform from {schema}.job j
            where j.id = stored.job_id and j.state = 'pending' for no key update;
        else
          perform from {schema}.job j
            where j.id = stored.job_id and j.state = 'pending' for share;
        end if;
        was_locked := found;
      end if;

      select coalesce(
        (select {schema}.unique_state(j.id, j.state) from {schema}.job j
         where j.id = stored.job_id),
        (select h.state::text from {schema}.job_history h where h.id = stored.job_id limit 1),
        -- Retention has deleted the history. It notes a final state in `ended_as`, except
        -- 'completed', which is therefore assumed while the key is kept.
        stored.ended_as::text,
        case when stored.kept_until > at then 'completed' end)
      into found_state;

      -- The job became pending after the attempt to lock it: try again.
      continue when found_state = 'pending' and not was_locked;
      if found_state = any(states) then
        return stored.job_id;
      end if;
    end if;

    -- Returns one of the key's earlier jobs if that counts.
    if stored.earlier_job_ids is not null then
      duplicate_id := {schema}.standing_earlier(
        stored.earlier_job_ids, states, at - unique_for, will_change);
      if duplicate_id is not null then
        return duplicate_id;
      end if;
    end if;

    -- No job counts, so the new job takes the key over. The latest hundred of the key's unfinished
    -- jobs become its earlier jobs. If another transaction has taken it first, no row is updated.
    update {schema}.unique_key u
    set job_id = new_job, enqueued_at = at, looked_at = at, kept_until = lasts_until,
      portable_hash = claim_unique_key.portable_hash, tenant_hash = claim_unique_key.tenant_hash,
      ended_as = null,
      earlier_job_ids = nullif(array(
        select j.id from {schema}.job j
        where j.id = any(u.earlier_job_ids || u.job_id)
        order by j.id desc limit 100), '{}')
    where u.hash = claim_unique_key.hash and u.job_id = stored.job_id;
    if found then
      return null;
    end if;
  end loop;
end
$$;

-- Returns the first of the unfinished `jobs` that counts as a duplicate, locked as in
-- `claim_unique_key`. If `since` is not null, jobs enqueued before it do not count.
create or replace function {schema}.standing_earlier(
  jobs bigint[], states text[], since timestamptz, will_change boolean)
  returns bigint language plpgsql as $$
declare
  duplicate_id bigint;
begin
  if 'pending' = any(states) then
    if will_change then
      select j.id into duplicate_id from {schema}.job j
        where j.id = any(jobs) and {schema}.unique_state(j.id, j.state) = 'pending'
          and (since is null or j.created_at > since)
        order by j.id limit 1 for no key update;
    else
      select j.id into duplicate_id from {schema}.job j
        where j.id = any(jobs) and {schema}.unique_state(j.id, j.state) = 'pending'
          and (since is null or j.created_at > since)
        order by j.id limit 1 for share;
    end if;
  end if;

  if duplicate_id is null and 'running' = any(states) then
    -- A job that was running may have become pending since the previous statement.
    select j.id into duplicate_id from {schema}.job j
      where j.id = any(jobs) and {schema}.unique_state(j.id, j.state) = any(states)
        and (since is null or j.created_at > since)
      order by j.id limit 1;
  end if;

  return duplicate_id;
end
$$;
