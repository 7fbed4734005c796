-- The replays that created jobs.
--
-- Parameters:
--   :job_ids     bigint[]
--   :event_seqs  bigint[]  the event of each job
--
-- Index: a_replay_sends_an_event_once, one probe per job. No row for a job of no known replay.
select w.job_id, m.replay_id
from unnest(:job_ids::bigint[], :event_seqs::bigint[]) w(job_id, seq)
cross join lateral (
  select m.replay_id
  from {schema}.replay_job m
  where m.event_seq = w.seq and m.job_id = w.job_id
  limit 1) m
