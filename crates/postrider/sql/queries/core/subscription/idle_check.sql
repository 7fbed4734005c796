-- Lists the subscriptions, among the given ones, from which a claim would get no job now.
--
-- Parameters:
--   :subscriptions  integer[]
--
-- Indexes: those of the part `next_job`.
--
-- Always one row. `ids` has these subscriptions, and `idle_us` the time until the next job of each,
-- an hour at most. A subscription that is not listed has a due job, is deleted, or is changing its
-- lanes.
-- Frequent: keeps its plan behind a pooler.
with {next_job(
  is_own => s.id = any((select :subscriptions)::integer[]),
  with_others => false)},

moment as materialized (
  select {now} as at
),

idle as materialized (
  select array_agg(s.id) as ids,
    array_agg(
      (extract(epoch from least(j.at, m.at + interval '1 hour') - m.at) * 1000000)::bigint)
      as idle_us
  from {schema}.subscription s
  cross join moment m
  left join next_job j on j.id = s.id
  where s.id = any((select :subscriptions)::integer[])
    and s.deleted_at is null
    and s.lanes_change_up_to is null
    and (j.at is null or j.at > m.at)
)

-- The engine paces these checks by the number of index entries that they read. The backend's count
-- includes earlier statements, so it is read before and after the scans. Columns are computed in
-- their order.
select
  pg_stat_get_xact_tuples_returned('{schema_in_literal}.job_next'::regclass)
    + pg_stat_get_xact_tuples_returned('{schema_in_literal}.lane_turn'::regclass)
    + pg_stat_get_xact_tuples_returned('{schema_in_literal}.lane_call_due'::regclass)
    as entries_before,
  (select coalesce(i.ids, '{}') from idle i) as ids,
  (select coalesce(i.idle_us, '{}') from idle i) as idle_us,
  pg_stat_get_xact_tuples_returned('{schema_in_literal}.job_next'::regclass)
    + pg_stat_get_xact_tuples_returned('{schema_in_literal}.lane_turn'::regclass)
    + pg_stat_get_xact_tuples_returned('{schema_in_literal}.lane_call_due'::regclass)
    as entries_after
