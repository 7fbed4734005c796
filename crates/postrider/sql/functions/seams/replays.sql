-- What the core calls of replays.

-- Returns an object from subscription id to the last of its live jobs that count towards no backlog
-- limit. While a consumer works its way through a replay, that is all of them. Otherwise their
-- number can only shrink, so a consumer that stops or falls behind again causes refusals as usual.
create or replace function {schema}.excuse_backlogs() returns jsonb
  language plpgsql set enable_seqscan = off set jit = off as $$
declare
  r record;
  live record;
  last_ids jsonb := '{}';
begin
  for r in
    select o.id, o.subscription_id, w.jobs, case
        when w.jobs <> greatest(o.unstarted, 0)
          or o.is_backfill and num_nonnulls(o.finished_at, o.paused_at) = 0
        then 2000000 else o.excused end as excused
    from {schema}.replay o join {schema}.subscription s on s.id = o.subscription_id
    cross join lateral (
      {count_jobs(which => j.subscription_id = s.id and j.origin = 'replay' and j.attempt = 0)}) w
    -- Without lanes, live jobs overtake those of any replay but a backfill.
    where (o.is_backfill or s.lane_by is not null)
      and (o.finished_at is null or o.unstarted <> 0 or o.excused <> 0)
    order by 4
  loop
    select count(*) as jobs, max(j.id) as last_id into live from (
      select {jobs_in_row(row => j)} from {schema}.job j
      where j.subscription_id = r.subscription_id and j.origin = 'fanout'
      order by j.id limit r.excused) j;
    last_ids := last_ids || jsonb_build_object(r.subscription_id, live.last_id);
    update {schema}.replay o set excused = live.jobs, unstarted = r.jobs
      where o.id = (
        select l.id from {schema}.replay l where l.id = r.id for no key update skip locked);
  end loop;

  return last_ids;
end
$$;
