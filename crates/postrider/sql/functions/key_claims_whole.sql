-- The usual claim in a shared lane, which takes whole rows. It costs a small part of
-- `choose_in_shared_lane`, which judges each job and divides rows. `key_claims.sql` has that
-- function and the terms.

-- Finds the first pending rows of a shared lane that together fit into a claim. `next_place` is that
-- of the row after them. Finds none if one of them has failed or must wait, if a later row may have
-- an earlier job, or if they have fewer than `jobs_min` jobs beside a backlog.
create or replace function {schema}.fitting_rows(
  lane bigint, jobs_min integer, most integer, surplus integer, at timestamptz,
  out addresses tid[], out next_place bigint)
  language plpgsql stable set plan_cache_mode = force_generic_plan set enable_sort = off as $$
declare
  pending no scroll cursor for
    select j.ctid as address, j.place, coalesce(j.batch_size, 1) as jobs,
      coalesce((j.batch).seqs[j.batch_size], j.event_seq) as last_seq,
      {is_due_by_now(row => j, at => at)} and j.last_error is null as may_start
    from {schema}.job j
    where j.lane_id = lane and j.place >= (select {schema}.lane_floor(lane)) and j.state = 'pending'
    order by j.place, j.id;
  fitting tid[] := '{}';
  jobs integer := 0;
  last_seq bigint;
begin
  for r in pending loop
    if jobs + r.jobs > most + (case when jobs = 0 then surplus else 0 end) then
      next_place := r.place;
      exit;
    elsif not r.may_start then
      return;
    end if;

    fitting := fitting || r.address;
    jobs := jobs + r.jobs;
    last_seq := greatest(last_seq, r.last_seq);
  end loop;

  if next_place is null or next_place > last_seq and jobs >= jobs_min then
    addresses := fitting;
  end if;
end
$$;

-- Chooses whole rows at the head of a locked shared lane. The results are those of
-- `choose_in_shared_lane`, or null if that function must choose.
drop function if exists {schema}.choose_whole_rows(
  integer, bigint[], integer, integer, boolean, boolean, timestamptz);
create or replace function {schema}.choose_whole_rows(
  subscription integer, running bigint[], most integer, surplus integer, takes_runs boolean,
  is_sink boolean, at timestamptz, may_follow bigint[] default '{}',
  out row_ids bigint[], out job_ids bigint[], out has_more boolean, out has_rest boolean)
  language plpgsql set plan_cache_mode = force_generic_plan as $$
declare
  -- Handlers and pull clients expect full batches. A sink does not, and one smaller claim spares all
  -- that follow from dividing their rows.
  jobs_min constant integer := case when is_sink then 1 else most end;
begin
  -- One statement, so that no job can pass from running to pending unseen.
  with head as materialized (
    select * from {schema}.fitting_rows(
      {schema}.shared_lane(subscription), jobs_min, most, surplus, at)
  ),

  locked as materialized (
    select j.id, coalesce((j.batch).ids, array[j.id]) as ids, {key_hashes(row => j)} as key_hashes
    from {schema}.job j
    where j.ctid = any((select addresses from head)::tid[])
    order by j.id
    for no key update skip locked
  ),

  keys as materialized (
    select k.key_hash, count(*) as jobs
    from (select unnest(key_hashes) as key_hash from locked) k
    group by k.key_hash
  ),

  busy as materialized (
    select * from {schema}.running_rows(running, case when takes_runs then may_follow end)
  ),

  -- The keys that `choose_in_shared_lane` sets apart as floods if they run.
  flooding as materialized (
    select k.key_hash
    from keys k
    where (select next_place from head) is not null
      and k.jobs >= 16 and k.jobs * 4 >= (select sum(jobs) from keys)
  )

  select array(select id from locked), array(select unnest(ids) from locked),
    h.next_place is not null, h.next_place is not null
  into row_ids, job_ids, has_more, has_rest
  from head h
  where (select count(*) from locked) = cardinality(h.addresses)
    and (takes_runs or not exists (select from keys where jobs > 1))
    and not exists ({keys_apart(keys => keys, subscription => subscription, at => at)})
    and not exists (
      select from busy b where b.key_hashes && array(select key_hash from flooding))
    and not exists (
      select from (select unnest(b.key_hashes) as key_hash from busy b where not b.is_followed) r
      where (r.key_hash in (select key_hash from keys)) is true);
end
$$;
