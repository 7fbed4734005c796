-- What the statement `claim_jobs.sql` does differently for a batched subscription without order,
-- where one row of `job` may be a batch of several jobs. These are functions, so that the claims of
-- other subscriptions do not pay for their plans.

-- Locks a subscription's next rows that are due between `since` and `until`. Returns how many of
-- them a claim can take without exceeding `most` jobs, but at least one if there is any. With
-- batches of 600, 300 and 600 jobs, it returns 2 if `most` is 1,000, and 1 if it is 100.
--
-- A job that died with its process counts as `most` jobs. So it is claimed alone, which shows
-- whether it causes the crash.
create or replace function {schema}.rows_to_claim(
  subscription integer, of_priority integer, since timestamptz, until timestamptz, most bigint)
  returns bigint language plpgsql set plan_cache_mode = force_generic_plan as $$
declare
  due no scroll cursor for
    select case
      -- Version 0.3.0 leaves `ended_because` null, so there the error's text shows a crash.
      when coalesce(
          j.ended_because = 'crashed', j.last_error like 'attempt % died with its process %')
        then most
      else coalesce(j.batch_size, 1)
    end
    from {schema}.job j
    where j.subscription_id = subscription and j.priority = of_priority and j.state = 'pending'
      and j.due_at between since and until
    order by j.due_at, j.id for no key update skip locked;

  jobs_in_row bigint;
  room bigint := most;
  fitting_rows bigint := 0;
begin
  open due;
  while room > 0 loop
    fetch due into jobs_in_row;
    exit when not found or jobs_in_row > room and fitting_rows > 0;
    room := room - jobs_in_row;
    fitting_rows := fitting_rows + 1;
  end loop;
  close due;

  return fitting_rows;
end
$$;

-- Returns the ids of all jobs in these rows.
create or replace function {schema}.jobs_of_rows(row_ids bigint[]) returns bigint[]
  language plpgsql stable strict set plan_cache_mode = force_generic_plan as $$
begin
  return array(
    select unnest(coalesce((j.batch).ids, array[j.id]))
    from {schema}.job j
    where j.id = any(row_ids));
end
$$;

-- Like `jobs_of_rows`, for the rows that a claim has locked. This function is volatile, so it sees
-- their latest changes. It also calls `keep_batches_whole`: without that, a trigger would split
-- each batch when the claim marks its row as running.
create or replace function {schema}.claimed_jobs(row_ids bigint[]) returns bigint[]
  language plpgsql strict as $$
begin
  perform {schema}.keep_batches_whole(true);
  return {schema}.jobs_of_rows(row_ids);
end
$$;
