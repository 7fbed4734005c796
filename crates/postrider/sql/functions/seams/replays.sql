-- What backpressure asks about replays.
--
-- A replay can put many jobs ahead of a subscription's *live* jobs, which are those of the fan-out.
-- These then pile up although the consumer is healthy, and would make `record` refuse new events.
-- So such jobs are *excused*: they count towards no backlog limit.

-- Decides which jobs are excused, at each measurement of the backlogs. Returns an object from each
-- subscription's id to the id of its last excused job.
--
-- While a replay advances, all live jobs of its subscription are excused. Otherwise the number of
-- excused jobs can only shrink, so a consumer that stops or falls behind again causes refusals as
-- usual. For that, a replay stores two numbers from the previous call: how many replayed jobs were
-- `unstarted`, which is -1 before the first call, and how many live jobs were `excused`.
create or replace function {schema}.excuse_backlogs() returns jsonb
  language plpgsql set enable_seqscan = off set jit = off as $$
declare
  replaying record;
  live record;
  last_ids jsonb := '{}';
begin
  for replaying in
    select r.id, r.subscription_id, unstarted.jobs,
      case
        -- A replay advances if its unstarted jobs have changed in number, or it is a backfill that
        -- is neither finished nor paused.
        when unstarted.jobs <> greatest(r.unstarted, 0)
          or r.is_backfill and num_nonnulls(r.finished_at, r.paused_at) = 0
          -- Excuses all live jobs: `measure_backlogs` reads no more than this many.
          then 2000000
        else r.excused
      end as excused
    from {schema}.replay r
    join {schema}.subscription s on s.id = r.subscription_id
    cross join lateral (
      {count_jobs(which => j.subscription_id = s.id and j.origin = 'replay' and j.attempt = 0)}
    ) unstarted
    -- Only a backfill, or a replay in lanes, delays live jobs. They overtake any other replay.
    where (r.is_backfill or s.lane_by is not null)
      -- A finished replay matters until it has neither unstarted nor excused jobs.
      and (r.finished_at is null or r.unstarted <> 0 or r.excused <> 0)
    -- Sorts by `excused`. If a subscription has several replays, the one that excuses most thus
    -- comes last, and overwrites the others' entry in `last_ids`.
    order by 4
  loop
    select count(*) as jobs, max(j.id) as last_id into live
    from (
      select {jobs_in_row(row => j)}
      from {schema}.job j
      where j.subscription_id = replaying.subscription_id and j.origin = 'fanout'
      order by j.id limit replaying.excused) j;
    last_ids := last_ids || jsonb_build_object(replaying.subscription_id, live.last_id);

    update {schema}.replay r
    set excused = live.jobs, unstarted = replaying.jobs
    where r.id = (
      select l.id from {schema}.replay l where l.id = replaying.id for no key update skip locked);
  end loop;

  return last_ids;
end
$$;
