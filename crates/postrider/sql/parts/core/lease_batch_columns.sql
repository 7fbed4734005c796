-- The columns that the engine reads of a leased row of a batched subscription. The row may store
-- several jobs, so `ids`, `seqs`, `times` and `key_lanes` are arrays with an element for each: the
-- job's id, the seq and time of its event, and the id of its key's lane.
--
-- Takes:
--   {row}        the alias of a row of `job`
--   {with_keys}  whether to read the lanes of the jobs' keys
--
-- Gives a select list.
{row}.id, {row}.subscription_id, {row}.attempt, {row}.extra_attempts, {row}.attempts_before,
  {row}.lease_token, {row}.origin::text as origin, {row}.priority, {row}.due_at, {row}.started_at,
  {row}.lane_id, {row}.crashes,
  {row}.lane_id = {schema}.shared_lane({row}.subscription_id) as is_in_shared_lane,
  {row}.last_error is not null as has_failed,
  {job_versions(job => {row})} as versions,
  {schema}.job_idempotency_key({row}.idempotency_key, {row}.origin, {row}.id, {row}.created_at)
    as idempotency_key,
  coalesce(({row}.batch).ids, array[{row}.id]) as ids,
  coalesce(({row}.batch).seqs, array[{row}.event_seq]) as seqs,
  coalesce(({row}.batch).times, array[{row}.event_occurred_at]) as times,
  case when {with_keys} then {key_lanes(row => {row})} end as key_lanes
