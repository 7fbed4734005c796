-- The application of the load `programs`. A failover or restore sets its tables back together with Postrider's.
set role owner;

create table torture.program (number bigint primary key, job_id bigint not null);

-- The events that programs wait for, until they are recorded. A condition holds once its row is gone.
create table torture.awaited (subject text not null, data jsonb not null);

-- Records each of those events with this chance, so that some come before their waits and some after.
create function torture.record_awaited(chance float) returns bigint language sql as $$
  with due as (delete from torture.awaited where random() < chance returning *)
  select count(postrider.record('program.awaited', subject, data)) from due
$$;

-- `events` has the data of each event by its subject.
create function torture.start_program(arguments jsonb, events jsonb) returns bigint language sql as $$
  insert into torture.program select (arguments ->> 'number')::bigint, job_id from postrider.enqueue('programs', arguments);
  insert into torture.awaited select key, value::jsonb from jsonb_each_text(events);
  select postrider.record('program.decoy', key) from jsonb_each_text(events);
  select torture.record_awaited(0.5);
$$;
