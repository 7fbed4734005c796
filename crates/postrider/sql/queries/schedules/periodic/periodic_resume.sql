-- Resumes a periodic job, and skips the ticks of the pause. One that is not paused keeps its next
-- tick.
--
-- Parameters:
--   :name         text
--   :next_due_at  timestamptz  the next tick
--
-- No row: not found.
update {schema}.periodic p
set next_due_at = case when p.paused_at is null then p.next_due_at else :next_due_at end,
  paused_at = null
where p.name = :name
returning p.id
