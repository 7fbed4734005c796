-- For each subscription, the batches in the history and the jobs in them.
select s.name, count(*), sum(h.batch_size)
from postrider.job_history h join postrider.subscription s on s.id = h.subscription_id
where h.batch_size is not null group by s.name
