-- Each program's number, how its job ended, and the job's output and last progress.
select p.number, coalesce(h.state::text, 'unfinished'), h.output, s.output, h.last_error
from torture.program p
left join postrider.job_history h on h.id = p.job_id
left join postrider.job_step s on s.job_id = p.job_id and s.name = ''
order by p.number
