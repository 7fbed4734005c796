-- Events per second of the only replay, from its start to its last batch, counting included.
select (r.jobs / greatest(extract(epoch from r.advanced_at - r.created_at), 0.001))::float8
from {schema}.replay r
