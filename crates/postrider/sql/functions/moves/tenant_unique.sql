-- Takes the keys of unique jobs along when their tenant moves from a source database to a target.
-- `tenant_passes.sql` explains the move's row `m`, and how tables are read in parts.
--
-- A key's `hash` cannot simply be copied, because it is made from the id of the job's kind, which
-- differs between databases. Nor can it be computed again, because it is also made from the job's
-- arguments, which may be gone. So each key has a `portable_hash` too, made from the kind's name
-- instead of its id. A copied key is stored under its portable hash, until an `enqueue` computes
-- both hashes and moves it; see `adopt_unique_key`.

-- In the source: reads the next unique keys, and returns the hashes of the moving tenant's. `last`
-- is the last hash read, or null at the end.
create or replace function {schema}.tenant_unique_window(
  m {schema}.tenant_move, out last text, out hashes bytea[])
  language plpgsql as $$
begin
  with scanned as materialized (
    select * from {schema}.unique_key u
    where u.hash > coalesce(m.after_key, '')::bytea
    order by u.hash limit {schema}.tenant_rows_max()
  )

  select
    (select s.hash from scanned s order by s.hash offset {schema}.tenant_rows_max() - 1),
    array(
      select s.hash from scanned s
      where s.tenant_hash = hashtextextended(m.tenant, 0)
        -- `tenant_hash` does not help if an old key has none, or if a Citus shard moves with all
        -- its tenants. Then the tenant of the key's job decides.
        or (s.tenant_hash is null or m.shard is not null)
          and {schema}.tenant_moves(
            coalesce(
              (select j.tenant from {schema}.job j where j.id = s.job_id),
              (select h.tenant from {schema}.job_history h where h.id = s.job_id limit 1)),
            m.tenant, m.shard))
  into last, hashes;
end
$$;

-- Returns the values of `unique_by` that a job with these arguments could have had, 500 at most:
-- `{*}` for all arguments, and then each subset of their names, shortest first. For the arguments
-- `a` and `b`, these are `{*}`, `{}`, `{a}`, `{b}` and `{a,b}`.
create or replace function {schema}.unique_choices(arguments jsonb) returns setof text[]
  language sql immutable as $$
  with recursive choice(names) as (
    select '{}'::text[]
    union all
    select c.names || name
    from choice c,
      jsonb_object_keys(case jsonb_typeof(arguments) when 'object' then arguments end) name
    where name > all(c.names)
  )

  select '{*}'::text[]
  union all
  (select c.names from choice c limit 499)
$$;

-- In the source: fills in the portable hash of the key `u`, which dates from before schema version
-- 63 and has none. A key does not store which arguments made it, so this tries each choice of its
-- job's arguments until one gives the key's `hash`. If none does, `u` is returned unchanged.
--
-- The choice that fitted is returned as `unique_by`. The caller passes that in again for the next
-- key, for which it is likely to fit too.
create or replace function {schema}.tenant_complete_key(
  inout u {schema}.unique_key, inout unique_by text[])
  language plpgsql as $$
declare
  holder record;
  choice text[];
  identity jsonb;
begin
  -- The key's job. Portable hashes use the first name that its kind has had.
  select j.*, coalesce(s.former_names[1], s.name) as name into holder
    from (
      select w.subscription_id, w.tenant, w.arguments from {schema}.job w where w.id = u.job_id
      union all
      select h.subscription_id, h.tenant, h.arguments from {schema}.job_history h
      where h.id = u.job_id limit 1
    ) j
    join {schema}.subscription s on s.id = j.subscription_id;

  -- The first round tries `unique_by` alone, and the second all choices.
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

-- In the source: returns the tenant's next unique keys, as the pairs that `tenant_export.sql`
-- describes. A key whose portable hash cannot be found is left out. Searching for portable hashes
-- can be slow, so the call ends after a second, and `last` is then the last key that it reached.
create or replace function {schema}.tenant_unique_rows(
  m {schema}.tenant_move, out last text, out pairs jsonb[])
  language plpgsql as $$
declare
  until timestamptz := clock_timestamp() + interval '1 second';
  hashes bytea[];
  next_key {schema}.unique_key;
  completed record;
  unique_by text[];
begin
  pairs := '{}';
  select * into last, hashes from {schema}.tenant_unique_window(m);

  for next_key in
    select * from {schema}.unique_key k where k.hash = any(hashes) order by k.hash
  loop
    if next_key.portable_hash is null then
      completed := {schema}.tenant_complete_key(next_key, unique_by);
      next_key := completed.u;
      unique_by := completed.unique_by;
    end if;

    if next_key.portable_hash is not null then
      pairs := array_append(pairs, jsonb_build_array(null, next_key));
    end if;

    if clock_timestamp() > until then
      last := next_key.hash;
      exit;
    end if;
  end loop;
end
$$;

-- In the target: stores a copied key under its portable hash, unless a newer one is there.
create or replace function {schema}.tenant_import_unique_key(copy jsonb) returns void
  language plpgsql as $$
declare
  copied {schema}.unique_key := jsonb_populate_record(null::{schema}.unique_key, copy);
begin
  copied.hash := copied.portable_hash;
  copied.job_id := {schema}.tenant_job_id(copied.job_id);
  copied.earlier_job_ids := (
    select array_agg({schema}.tenant_job_id(e)) from unnest(copied.earlier_job_ids) e);

  delete from {schema}.unique_key u
    where u.hash = copied.hash and u.enqueued_at < copied.enqueued_at;
  insert into {schema}.unique_key select copied.* on conflict do nothing;
end
$$;

-- In the target: judges the unique jobs that were enqueued here before the tenant's keys had
-- arrived. Each such *early* job has left a row in `tenant_move_claim`, with its portable hash and
-- its rules for duplicates. If these rules make it a duplicate of a copied job, the *standing* one,
-- the early job ends as if it had moved to that job.
create or replace function {schema}.tenant_pass_drop_duplicates(
  m {schema}.tenant_move, out last text, out waits_for text)
  language plpgsql as $$
declare
  claim {schema}.tenant_move_claim;
  early {schema}.job;
  standing_id bigint;
  early_time timestamptz;
  early_kept_until timestamptz;
begin
  for claim in
    select * from {schema}.tenant_move_claim c order by c.job_id limit {schema}.tenant_rows_max()
  loop
    -- The pass is called again until no claim is left.
    last := '';
    delete from {schema}.tenant_move_claim c where c.job_id = claim.job_id;
    continue when not exists (select from {schema}.unique_key u where u.hash = claim.portable_hash);

    -- A claim without states has no early job. It comes from a timer whose row has changed here,
    -- and asks to cancel the job that was then still on its way.
    if claim.states = '{}' then
      perform {schema}.cancel_waiting_jobs(
          u.job_id || u.earlier_job_ids, 'obsolete', 'its row has changed')
        from {schema}.unique_key u
        where u.hash = claim.portable_hash;
      continue;
    end if;

    select * into early from {schema}.job j where j.id = claim.job_id for no key update;
    continue when not found;

    -- The early job gives up the key that it has made here, and tries the copied one below.
    select u.timer_time, u.kept_until into early_time, early_kept_until
      from {schema}.unique_key u where u.job_id = early.id;
    delete from {schema}.unique_key u where u.job_id = early.id and u.hash <> claim.portable_hash;

    -- The early job is cancelled if the copied key is a timer's for the same time, and that key's
    -- job is no longer pending. The timer has then fired already, and set the early job only
    -- because the application's row was copied here while the timer's triggers were on.
    if exists (
        select from {schema}.unique_key u
        where u.hash = claim.portable_hash
          and {schema}.timer_is_near(u.timer_time, early_time, '1 second')
          and not exists (
            select from {schema}.job j
            where j.id = u.job_id and {schema}.unique_state(j.id, j.state) = 'pending')) then
      perform {schema}.cancel_waiting_jobs(array[early.id], 'replaced', 'its time has had its run');
      continue;
    end if;

    -- `standing_id` is the job that the early one duplicates, or null if the early job gets the
    -- key.
    standing_id := {schema}.claim_unique_key(claim.portable_hash, early.id, claim.states,
      claim.unique_for, early.created_at, claim.replaces, claim.portable_hash,
      hashtextextended(early.tenant, 0));
    update {schema}.unique_key u set (timer_time, kept_until) = (early_time, early_kept_until)
      where u.hash = claim.portable_hash and early_time is not null;
    continue when standing_id is null;

    -- After a debounce, the standing job takes over the early one's arguments and times.
    update {schema}.job j
      set (arguments, headers, idempotency_key, due_at, debounced_by, debounced_at, start_by) = (
          early.arguments, early.headers, early.idempotency_key, early.due_at, early.debounced_by,
          early.debounced_at, early.start_by),
        behind_job_id = null, is_awaited = true
      where j.id = standing_id and claim.replaces
        and {schema}.unique_state(j.id, j.state) = 'pending';

    -- The standing job replaces the early one in its groups. These are woken here, because the
    -- early job's end can no longer do that. `job_id > 0` is the predicate of
    -- `group_member_of_job`.
    with joined as (
      delete from {schema}.group_member g where g.job_id = early.id and g.job_id > 0
      returning g.group_id
    ),

    woken_groups as (
      insert into {schema}.group_call (group_id) select j.group_id from joined j
    )

    insert into {schema}.group_member (group_id, job_id, was_found)
      select j.group_id, standing_id, true from joined j on conflict do nothing;

    perform {schema}.tenant_end_jobs(jsonb_build_object('id', m.id,
      'jobs', array[array[early.id, standing_id]]));
  end loop;
end
$$;
