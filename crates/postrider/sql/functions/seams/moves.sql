-- What inner areas ask about moves: whether a tenant is moving, and what that means for its work. A
-- move takes a tenant from its *source* database to a *target*. `moves/tenant_hold.sql` explains
-- how the tenant's work is held meanwhile.

-- Returns by how much a move postpones a job to hold it: a thousand years. It is counted in hours,
-- so that subtracting it gives the exact due time again in any time zone.
create or replace function {schema}.tenant_delay() returns interval language sql immutable as $$
  select interval '8760000 hours'
$$;

-- Returns the time that divides ordinary jobs from held ones: a job that is due later is held.
create or replace function {schema}.tenant_horizon() returns timestamptz language sql stable as $$
  select now() + {schema}.tenant_delay() / 2
$$;

-- Returns this database's unfinished move, or null.
create or replace function {schema}.tenant_moving() returns {schema}.tenant_move
  language sql stable as $$
  select * from {schema}.tenant_move m where m.finished_at is null
$$;

-- Returns whether `tenant` takes part in a move. A move concerns either the one tenant `moving`,
-- and then `shard` is null, or all tenants in that Citus `shard`.
create or replace function {schema}.tenant_moves(tenant text, moving text, shard bigint)
  returns boolean language plpgsql stable as $$
begin
  if shard is null or tenant = moving then
    return tenant = moving;
  end if;

  -- A tenant that cannot be cast to the type of the distribution column is in no shard.
  begin
    return {schema}.citus_shard(tenant) is not distinct from shard;
  exception when data_exception then
    return false;
  end;
end
$$;

-- Returns whether a tenant takes part in this database's unfinished move.
create or replace function {schema}.tenant_is_moving(tenant text) returns boolean
  language plpgsql stable as $$
begin
  return exists (select from {schema}.tenant_move m
    where m.finished_at is null
      and {schema}.tenant_moves(tenant_is_moving.tenant, m.tenant, m.shard));
end
$$;

-- Returns how many rows one transaction of a move reads. Tests lower it.
create or replace function {schema}.tenant_rows_max() returns integer language sql stable as $$
  select coalesce(nullif(current_setting('postrider.move_rows', true), '')::integer, 2000)
$$;

-- Returns the id that the target has given to a copied row of this `kind`, or null.
create or replace function {schema}.tenant_new_id(kind text, old_id bigint) returns bigint
  language plpgsql as $$
begin
  return (select r.new_id from {schema}.tenant_move_row r
    where r.kind = tenant_new_id.kind and r.old_id = tenant_new_id.old_id);
end
$$;

-- Claims the unique key of a job like `claim_unique_key`, and also considers the keys that a move
-- has brought here. `identity` is the job's `unique_identity`.
--
-- A key's hash is made from the id of its kind, which differs between databases. So a move stores a
-- copied key under a *portable* hash, made from the kind's name. It gets this database's hash when
-- a job here first needs it.
create or replace function {schema}.claim_unique_job(kind_id integer, kind text, identity jsonb,
  new_job bigint, states text[], unique_for interval, at timestamptz, will_change boolean,
  tenant text)
  returns bigint language plpgsql as $$
declare
  hash bytea := {schema}.unique_hash(to_jsonb(kind_id), identity);
  portable bytea := {schema}.unique_hash(to_jsonb(kind), identity);
  has_arrivals boolean := exists (select from {schema}.tenant_move m where m.is_target);
  duplicate_id bigint;
begin
  if has_arrivals then
    perform {schema}.adopt_unique_key(hash, portable);
  end if;

  duplicate_id := {schema}.claim_unique_key(hash, new_job, states, unique_for, at, will_change,
    portable, hashtextextended(tenant, 0));

  -- While the tenant arrives, a job with the same unique key may still be on its way from the
  -- source. So a job that got the key here is noted in `tenant_move_claim`, and
  -- `tenant_pass_drop_duplicates` later ends it if it proves to be a duplicate.
  if has_arrivals and ({schema}.tenant_moving()).is_target
      and {schema}.tenant_is_moving(tenant) then
    insert into {schema}.tenant_move_claim
      select new_job, portable, states, unique_for, will_change where duplicate_id is null;

    -- A debounce gives new arguments to the job that it has found. If that job is noted there, its
    -- note now says that it `replaces` the arguments of a duplicate.
    update {schema}.tenant_move_claim c set replaces = true
      where c.job_id = duplicate_id and will_change;
  end if;

  return duplicate_id;
end
$$;

-- Moves a copied key from its portable hash to the hash that this database computes, unless a newer
-- key is stored there.
create or replace function {schema}.adopt_unique_key(hash bytea, portable_hash bytea) returns void
  language plpgsql as $$
begin
  with copied as (
    delete from {schema}.unique_key c
    where c.hash = adopt_unique_key.portable_hash
      and not exists (select from {schema}.unique_key u
        where u.hash = adopt_unique_key.hash and u.enqueued_at >= c.enqueued_at)
    returning c.*
  )
  insert into {schema}.unique_key as u (
    hash, job_id, enqueued_at, looked_at, earlier_job_ids, kept_until, ended_as, portable_hash,
    tenant_hash, timer_time)
  select adopt_unique_key.hash, c.job_id, c.enqueued_at, c.looked_at, c.earlier_job_ids,
    c.kept_until, c.ended_as, adopt_unique_key.portable_hash, c.tenant_hash, c.timer_time
  from copied c
  on conflict on constraint unique_key_pkey do update
  set (job_id, enqueued_at, earlier_job_ids, kept_until, ended_as,
      portable_hash, tenant_hash, timer_time)
    = (excluded.job_id, excluded.enqueued_at, excluded.earlier_job_ids, excluded.kept_until,
      excluded.ended_as, adopt_unique_key.portable_hash, excluded.tenant_hash, excluded.timer_time)
  where u.enqueued_at < excluded.enqueued_at;
end
$$;

-- Refuses an erasure while the rows of its tenant are on their way; for a null `tenant`, those of
-- any tenant. The erasure could look in the target before the rows arrive and in the source after
-- they have left, or miss events that get new seqs.
create or replace function {schema}.refuse_erasure_in_move(tenant text) returns void
  language plpgsql as $$
declare
  m {schema}.tenant_move := {schema}.tenant_moving();
begin
  -- Rows are on their way once the writes have switched, while held work is being released, and
  -- in the target once the copy has begun, which sets `pass`. Without a move, all fields of `m` are
  -- null, and nothing is refused.
  if (m.switched_at is not null or m.is_releasing or m.is_target and m.pass is not null)
      and (tenant is null or {schema}.tenant_moves(tenant, m.tenant, m.shard)) then
    perform {schema}.refuse('PR002', 'tenant',
      format('tenant: %s is moving from %s to %s', to_json(m.tenant), m.source, m.target),
      'Repeat the erasure once `postrider tenants move` has finished.');
  end if;
end
$$;

-- Refuses an incoming webhook for a source whose tenant has moved away. Saving the source again
-- takes it back into use.
create or replace function {schema}.refuse_moved_source(name text) returns void
  language plpgsql as $$
declare
  latest_move record;
begin
  -- The tenant has left if its latest move was away from here, and finished after the source was
  -- last saved. Here a source is a sender of webhooks, and not the database of a move.
  select not m.is_target and m.finished_at > s.updated_at as has_left, m.target into latest_move
  from {schema}.source s
  join {schema}.tenant_move m on m.tenant_hash = sha256(convert_to(s.tenant, 'UTF8'))
  where s.name = refuse_moved_source.name
  order by m.started_at desc limit 1;

  if latest_move.has_left then
    perform {schema}.refuse('PR002', 'tenant', format(
      'tenant: has moved to %1$s; send to /db/%1$s/incoming/%2$s', latest_move.target, name));
  end if;
end
$$;
