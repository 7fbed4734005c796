-- Replaces today's events with :rows owed ones, and leaves past days alone.
do $$ begin
  execute format('truncate %s, %s, {schema}.owed, {schema}.job, {schema}.job_history, {schema}.lease',
    {schema}.partition_of('event', current_date), {schema}.partition_of('fanout', current_date));
  with new as (
    insert into {schema}.event (seq, occurred_at, id, tenant, type, subject, key, data)
    select nextval('{schema}.event_seq'), clock_timestamp(), gen_random_uuid(), '', 'order.placed',
      'order:' || i, 'order:' || i, '{"a":1}'
    from generate_series(1, :rows) i
    returning seq, occurred_at)
  insert into {schema}.owed select * from new;
  if :rows > 0 then
    execute format('analyze %s, {schema}.owed', {schema}.partition_of('event', current_date));
  end if;
end $$;
