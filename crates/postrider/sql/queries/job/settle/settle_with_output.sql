-- Completes running jobs, and stores their results.
--
-- Parameters:
--   :ids             bigint[]  the jobs
--   :tokens          bigint[]  the lease of each
--   :session         uuid      the session that ran them
--   :emptied_tokens  bigint[]  the leases to delete if they have no other job left
--   :outputs         jsonb[]   the result of each job, or null
--
-- Indexes: job_pkey, lease_pkey. Returns the ids settled. No row for a job whose token is stale, or
-- that is in a batch and not its first job.
with {delete_completed(
  ids => :ids,
  tokens => :tokens,
  session => :session,
  emptied_tokens => :emptied_tokens)},

done as (
  select g.*, r.output
  from gone g
  join (
      select unnest(:ids) as id, unnest(:tokens) as token,
        unnest(:outputs) as output) r on r.id = g.id
    and r.token = g.lease_token
)

{record_completed(jobs => done, session => :session, output => j.output)}
returning id
