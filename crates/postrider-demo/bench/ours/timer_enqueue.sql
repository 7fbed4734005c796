-- Changes a time, and enqueues a job for the new one. The job for the old time stays.
begin;
with moved as (
  update ceiling.{table} set starts_at = starts_at + interval '1 minute'
  where id = (select 1 + floor(random() * 20000)::bigint) returning id, starts_at)
select {schema}.enqueue('remind', jsonb_build_object('id', m.id),
  run_at => m.starts_at - interval '1 day', key => 'untimed:' || m.id)
from moved m;
commit;
