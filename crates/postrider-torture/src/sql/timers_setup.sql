-- The application of the load `timers`. `latest` is the last time that a row has had.
set role owner;
create table torture.appointment (
  id uuid primary key default gen_random_uuid(), created_at timestamptz not null default now(),
  at timestamptz, latest timestamptz, note text);
create index on torture.appointment (created_at);
insert into torture.appointment (at, latest) select now(), now() from generate_series(1, 20);

-- Adds a row, or changes one of the newest. A row never gets the same second twice.
create function torture.change_appointment(action text, seconds integer) returns void language plpgsql as $$
declare
  chosen uuid := (select id from torture.appointment order by created_at desc offset seconds limit 1 for update skip locked);
  soon timestamptz := clock_timestamp() + seconds * interval '1 second';
begin
  case action
  when 'insert' then
    insert into torture.appointment (at, latest) values (soon, soon);
  when 'move' then
    update torture.appointment set at = greatest(soon, latest + '2 seconds'), latest = greatest(soon, latest + '2 seconds')
    where id = chosen;
  when 'save' then
    update torture.appointment set at = date_trunc('milliseconds', at), note = 'saved' where id = chosen;
  when 'clear' then
    update torture.appointment set at = null where id = chosen;
  when 'delete' then
    delete from torture.appointment where id = chosen;
  when 'schedule' then
    perform postrider.set_schedule('reminder', 'schedule:' || seconds, '* * * * *', jsonb_build_object('at', soon),
      catch_up => 'all');
  end case;
end
$$;
