-- Cancels a replay. The subscription of a backfill resumes, unless an operator has paused it too.
--
-- Parameters:
--   :id  bigint
--
-- Index: replay_pkey. No row: it does not exist or has finished.
with cancelled as (
  update {schema}.replay r
  set phase = 'cancelled', finished_at = {now}, paused_at = null,
    backlog = case r.backlog
      when 0 then 0
      else (select count(*) from {schema}.replay_backlog(r))
    end
  where r.id = :id and r.finished_at is null
  returning r.id, r.subscription_id, r.is_backfill and not r.keeps_paused as resumes
),

resumed as (
  update {schema}.subscription s
  set paused_at = null
  from cancelled c
  where s.id = c.subscription_id and c.resumes
)

select id from cancelled
