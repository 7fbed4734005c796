-- What the claims do differently for a batched subscription. These are functions, so that the
-- claims of other subscriptions do not pay for their plans.

-- Locks a subscription's next due rows, and returns how many of these rows together have at most
-- `most` jobs. The first row always counts. A job that died with its process is claimed alone, to
-- find out which job causes the crash.
create or replace function {schema}.rows_to_claim(
  subscription integer, of_priority integer, since timestamptz, until timestamptz, most bigint)
  returns bigint language plpgsql set plan_cache_mode = force_generic_plan as $$
declare
  due no scroll cursor for
    select case when j.last_error like 'attempt % died with its process %' then most
      else coalesce(j.batch_size, 1) end
    from {schema}.job j
    where j.subscription_id = subscription and j.priority = of_priority and j.state = 'pending'
      and j.due_at between since and until
    order by j.due_at, j.id for no key update skip locked;
  jobs bigint;
  room bigint := most;
  fitting bigint := 0;
begin
  open due;
  while room > 0 loop
    fetch due into jobs;
    exit when not found or jobs > room and fitting > 0;
    room := room - jobs;
    fitting := fitting + 1;
  end loop;
  close due;
  return fitting;
end
$$;

-- Returns how many lanes yield about `most` jobs, judging by the size of the first batch in
-- `first_lane`.
create or replace function {schema}.lanes_to_claim(first_lane bigint, most bigint) returns bigint
  language plpgsql stable as $$
begin
  return greatest(1, most / coalesce((
    select j.batch_size from {schema}.job j where j.lane_id = first_lane and j.place is not null
    order by j.place, j.id limit 1), 1));
end
$$;

-- Returns how many of a shared lane's first rows may run at once: together they have at most `most`
-- jobs, no two rows have a key in common, and no row has failed. The first row may always run.
create or replace function {schema}.rows_at_once(lane bigint, most bigint) returns integer
  language plpgsql stable set plan_cache_mode = force_generic_plan as $$
declare
  j record;
  fitting integer := 0;
  room bigint := most;
  first {schema}.job_batch;
  keys bigint[];
  own bigint[];
begin
  for j in
    select coalesce(o.batch_size, 1) as jobs, o.last_error is not null as has_failed,
      coalesce(o.batch,
        (array[o.id], array[o.event_seq], array[o.event_occurred_at])::{schema}.job_batch) as batch
    from {schema}.job o where o.lane_id = lane and o.place is not null order by o.place, o.id
  loop
    room := room - j.jobs;
    exit when room < 0 or j.has_failed;
    -- Reads the first row's keys only once a second row fits, because most claims end before that.
    if fitting = 0 then
      first := j.batch;
    else
      keys := coalesce(keys, {schema}.key_hashes(first));
      own := {schema}.key_hashes(j.batch);
      exit when keys && own;
      keys := keys || own;
    end if;
    fitting := fitting + 1;
  end loop;

  return greatest(fitting, 1);
end
$$;

-- Returns a hash of the tenant and key of each job in the batch $1. The parameter has no name, for
-- the reason given in `event_lookup.sql`.
create or replace function {schema}.key_hashes({schema}.job_batch) returns bigint[]
  language plpgsql stable as $$
begin
  return array(select {schema}.lane_of(0, 'key', e.tenant, e.key, false)
    from {schema}.members($1) m cross join {schema}.event_at(m.event_seq, m.event_occurred_at) e);
end
$$;

-- Returns the ids of all jobs in these rows.
create or replace function {schema}.jobs_of_rows(row_ids bigint[]) returns bigint[]
  language plpgsql stable strict set plan_cache_mode = force_generic_plan as $$
begin
  return array(select unnest(coalesce((j.batch).ids, array[j.id])) from {schema}.job j
    where j.id = any(row_ids));
end
$$;

-- Like `jobs_of_rows`, for the rows that a claim has locked. This function is volatile, so it sees
-- their newest versions. It also lets the claim start each batch as a whole.
create or replace function {schema}.claimed_jobs(row_ids bigint[]) returns bigint[]
  language plpgsql strict as $$
begin
  perform {schema}.keep_batches_whole(true);
  return {schema}.jobs_of_rows(row_ids);
end
$$;
