-- Deletes the events that event_kept_scan found, unless they have been pinned again. The caller
-- holds the routing lock exclusively, so none of their jobs can be retried meanwhile.
--
-- Parameters:
--   :seqs   bigint[]       of the events
--   :times  timestamptz[]  the `occurred_at` of each
with
-- The events that no unfinished job, no retryable job and no replay needs.
unpinned as materialized (
  select m.seq, m.occurred_at
  from unnest(:seqs, :times) m(seq, occurred_at)
  where not exists (
      select from {schema}.job j where j.event_seq = m.seq and j.event_occurred_at = m.occurred_at)
    and not exists (
      select from {schema}.job_discarded h
      join {schema}.subscription s on s.id = h.subscription_id and s.deleted_at is null
      where h.event_seq = m.seq and h.event_occurred_at = m.occurred_at)
    and not {schema}.replay_needs(m.occurred_at, m.occurred_at + interval '1 microsecond')
),

deleted_events as (
  delete from {schema}.event_default e
  using unpinned
  where e.seq = unpinned.seq and e.occurred_at = unpinned.occurred_at
),

deleted_fanouts as (
  delete from {schema}.fanout_default f
  using unpinned
  where f.seq = unpinned.seq and f.occurred_at = unpinned.occurred_at
)

select count(*) as forgotten from unpinned
