-- Any job in an unfinished batch of the subscription that operators act on.
select m.id
from postrider.job j join postrider.subscription s on s.id = j.subscription_id, unnest((j.batch).ids) m(id)
where s.name = 'batched-chores' order by random() limit 1
