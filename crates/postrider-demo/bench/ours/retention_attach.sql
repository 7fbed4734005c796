-- Attaches the filled day :age days ago, and pins 100 of its events with jobs that are not due.
select {schema}.attach_day(p, p || to_char(current_date - :age, '_YYYYMMDD'), current_date - :age)
from unnest(array['event', 'fanout']) p;
insert into {schema}.job (event_seq, event_occurred_at, due_at, created_at, subscription_id, origin, priority, tenant)
select :age * 1000000000::bigint + i, current_date - :age, now() + interval '1 day', now(), s.id, 'fanout', 2, ''
from generate_series(1, 100) i, {schema}.subscription s where s.name = 'drain';
