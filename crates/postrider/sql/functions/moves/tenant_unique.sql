-- Takes the keys of unique jobs along when their tenant moves.
--
-- A key's `hash` contains the id of its kind, which differs between databases, and the job's
-- arguments, which may be gone. So each key also has a `portable_hash`, with the kind's name. A
-- copy is stored under that, until an `enqueue` computes both and adopts it.

-- An obsolete signature, dropped in the transaction that replaces its callers.
drop function if exists {schema}.claim_unique_job(
  integer, text, jsonb, bigint, text[], interval, timestamptz, boolean);

-- In the source: returns the moving tenant's keys among the next ones.
create or replace function {schema}.tenant_unique_window(
  m {schema}.tenant_move, out last text, out hashes bytea[])
  language plpgsql as $$
begin
  with scanned as materialized (
    select * from {schema}.unique_key u where u.hash > coalesce(m.after_key, '')::bytea
    order by u.hash limit {schema}.tenant_rows_max())
  select (select s.hash from scanned s order by s.hash offset {schema}.tenant_rows_max() - 1),
    array(
    select s.hash from scanned s
    where s.tenant_hash = hashtextextended(m.tenant, 0)
      or (s.tenant_hash is null or m.shard is not null) and {schema}.tenant_moves(coalesce(
        (select j.tenant from {schema}.job j where j.id = s.job_id),
        (select h.tenant from {schema}.job_history h where h.id = s.job_id limit 1)),
          m.tenant, m.shard))
  into last, hashes;
end
$$;

-- Returns the values of `unique_by` that fit these arguments, shortest first, and 500 at most.
create or replace function {schema}.unique_choices(arguments jsonb) returns setof text[]
  language sql immutable as $$
  with recursive choice(names) as (
    select '{}'::text[]
    union all
    select c.names || n from choice c,
      jsonb_object_keys(case jsonb_typeof(arguments) when 'object' then arguments end) n
    where n > all(c.names))
  select '{*}'::text[] union all (select c.names from choice c limit 499)
$$;

-- In the source: gives a key from before schema 63 its portable hash, by trying which of its job's
-- arguments make its hash. It begins with `unique_by`, and returns the choice that fitted.
create or replace function {schema}.tenant_complete_key(
  inout u {schema}.unique_key, inout unique_by text[])
  language plpgsql as $$
declare
  holder record;
  choice text[];
  identity jsonb;
begin
  select j.*, coalesce(s.former_names[1], s.name) as name into holder from (
      select w.subscription_id, w.tenant, w.arguments from {schema}.job w where w.id = u.job_id
      union all
      select h.subscription_id, h.tenant, h.arguments from {schema}.job_history h
      where h.id = u.job_id limit 1) j
    join {schema}.subscription s on s.id = j.subscription_id;

  for round in 1..2 loop
    for choice in
      select unique_by
      where round = 1 and jsonb_typeof(holder.arguments) = 'object'
        and holder.arguments ?& unique_by
      union all
      select c from {schema}.unique_choices(holder.arguments) c where round = 2
    loop
      identity := {schema}.unique_identity(holder.tenant, holder.arguments, choice, null);
      if {schema}.unique_hash(to_jsonb(holder.subscription_id), identity) = u.hash then
        u.portable_hash := {schema}.unique_hash(to_jsonb(holder.name), identity);
        u.tenant_hash := hashtextextended(holder.tenant, 0);
        unique_by := choice;
        return;
      end if;
    end loop;
  end loop;
end
$$;

-- In the source: returns the next keys for their copies, and stops after a second of trying.
create or replace function {schema}.tenant_unique_rows(
  m {schema}.tenant_move, out last text, out pairs jsonb[])
  language plpgsql as $$
declare
  until timestamptz := clock_timestamp() + interval '1 second';
  hashes bytea[];
  u {schema}.unique_key;
  completed record;
  unique_by text[];
begin
  pairs := '{}';
  select * into last, hashes from {schema}.tenant_unique_window(m);
  for u in select * from {schema}.unique_key k where k.hash = any(hashes) order by k.hash loop
    if u.portable_hash is null then
      completed := {schema}.tenant_complete_key(u, unique_by);
      u := completed.u;
      unique_by := completed.unique_by;
    end if;
    if u.portable_hash is not null then
      pairs := array_append(pairs, jsonb_build_array(null, u));
    end if;
    if clock_timestamp() > until then
      last := u.hash;
      exit;
    end if;
  end loop;
end
$$;

create or replace function {schema}.tenant_import_unique_key(copy jsonb) returns void
  language plpgsql as $$
declare
  c {schema}.unique_key := jsonb_populate_record(null::{schema}.unique_key, copy);
begin
  c.hash := c.portable_hash;
  c.job_id := {schema}.tenant_job_id(c.job_id);
  c.earlier_job_ids := (select array_agg({schema}.tenant_job_id(e))
    from unnest(c.earlier_job_ids) e);
  delete from {schema}.unique_key u where u.hash = c.hash and u.enqueued_at < c.enqueued_at;
  insert into {schema}.unique_key select c.* on conflict do nothing;
end
$$;

-- In the target: judges the unique jobs that were enqueued before their keys had arrived. A
-- duplicate ends as moved to the earlier job, which takes over its groups, and from a debounce its
-- arguments.
create or replace function {schema}.tenant_pass_drop_duplicates(
  m {schema}.tenant_move, out last text, out waits_for text)
  language plpgsql as $$
declare
  claim {schema}.tenant_move_claim;
  early {schema}.job;
  standing bigint;
  early_time timestamptz;
  early_kept_until timestamptz;
begin
  for claim in
    select * from {schema}.tenant_move_claim c order by c.job_id limit {schema}.tenant_rows_max()
  loop
    last := '';
    delete from {schema}.tenant_move_claim c where c.job_id = claim.job_id;
    continue when not exists (select from {schema}.unique_key u where u.hash = claim.portable_hash);

    -- A claim without states has no job: a timer's row has lost its time.
    if claim.states = '{}' then
      perform {schema}.cancel_waiting_jobs(
        u.job_id || u.earlier_job_ids, 'obsolete', 'its row has changed')
        from {schema}.unique_key u where u.hash = claim.portable_hash;
      continue;
    end if;

    select * into early from {schema}.job j where j.id = claim.job_id for no key update;
    continue when not found;

    select u.timer_time, u.kept_until into early_time, early_kept_until
      from {schema}.unique_key u where u.job_id = early.id;
    delete from {schema}.unique_key u where u.job_id = early.id and u.hash <> claim.portable_hash;

    -- A timer's row was copied with its triggers on, and its time has had its run.
    if exists (
        select from {schema}.unique_key u
        where u.hash = claim.portable_hash
          and {schema}.timer_is_near(u.timer_time, early_time, '1 second')
          and not exists (select from {schema}.job j
            where j.id = u.job_id and {schema}.unique_state(j.id, j.state) = 'pending')) then
      perform {schema}.cancel_waiting_jobs(array[early.id], 'replaced', 'its time has had its run');
      continue;
    end if;

    standing := {schema}.claim_unique_key(claim.portable_hash, early.id, claim.states,
      claim.unique_for, early.created_at, claim.replaces, claim.portable_hash,
      hashtextextended(early.tenant, 0));
    update {schema}.unique_key u set (timer_time, kept_until) = (early_time, early_kept_until)
      where u.hash = claim.portable_hash and early_time is not null;
    continue when standing is null;

    update {schema}.job j
      set (arguments, headers, idempotency_key, due_at, debounced_by, debounced_at, start_by) = (
          early.arguments, early.headers, early.idempotency_key, early.due_at, early.debounced_by,
          early.debounced_at, early.start_by),
        behind_job_id = null, is_awaited = true
      where j.id = standing and claim.replaces and {schema}.unique_state(j.id, j.state) = 'pending';

    -- The duplicate's end can no longer call the groups that watch it.
    with joined as (
      delete from {schema}.group_member g where g.job_id = early.id and g.job_id > 0
        returning g.group_id
    ), called as (
      insert into {schema}.group_call (group_id) select j.group_id from joined j
    )
    insert into {schema}.group_member (group_id, job_id, was_found)
      select j.group_id, standing, true from joined j on conflict do nothing;

    perform {schema}.tenant_end_jobs(jsonb_build_object('id', m.id,
      'jobs', array[array[early.id, standing]]));
  end loop;
end
$$;
