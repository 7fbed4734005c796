-- Events per second, from the first fan-out to the last.
select (count(*) / greatest(extract(epoch from max(fanned_out_at) - min(fanned_out_at)), 0.001))::float8
from {schema}.fanout
