-- Resumes a periodic job and skips the ticks of the pause; a job that is not paused keeps its next
-- tick. $1 name, $2 next tick. No row: not found.
update {schema}.periodic p
set next_due_at = case when p.paused_at is null then p.next_due_at else $2 end, paused_at = null
where p.name = $1 returning p.id
