-- What the services of a shop do in SQL: follow and cancel jobs, close a group, take a snapshot,
-- and check their work in a test. For psql, in a test database.
\set ON_ERROR_STOP on
\set QUIET on
\pset format unaligned
\pset tuples_only on

select postrider.require_test_database();
select min(job_id) as first from postrider.enqueue_many('[
  {"kind": "shop.report", "arguments": {"month": 1}, "tenant": "acme", "group": "year"},
  {"kind": "shop.report", "arguments": {"month": 2}, "tenant": "acme", "group": "year", "delay": "1 day"}]') \gset
select state, attempt, progress, waits_in, output, error
from postrider.job_status(job_id => :first, tenant => 'acme', kind => 'shop.report');
select count(*) from postrider.job_status(:first);
select postrider.cancel_job(:first);
select postrider.cancel_job(job_id => :first, tenant => 'acme', kind => 'shop.report');
select postrider.cancel_job(:first, 'acme');

select state from postrider.group_status('year', 'acme');
select postrider.close_group(name => 'year', type => 'shop.order.placed', tenant => 'acme');
select state, total, unfinished, completed, discarded, cancelled
from postrider.group_status(name => 'year', tenant => 'acme');

create view pg_temp.jobs as
select job ->> 'kind' as kind, job -> 'arguments' as arguments, job ->> 'state' as state,
  (job ->> 'due_at')::timestamptz <= now() as is_due
from jsonb_array_elements(postrider.enqueued()) job;
select * from pg_temp.jobs;
select postrider.advance_time(span => '25 hours');
select * from pg_temp.jobs;

create table public.shelf (id int primary key, amount int);
insert into shelf values (1, 5), (2, 6);
select postrider.watch('shelf', 'shop.stock.changed', 'shelf:{id}', include => 'new') is not null;
do $$ begin
  while (postrider.snapshot_piece('shelf', 'shop.stock.changed')).finished_at is null loop
    commit;
  end loop;
end $$;
select rows, finished_at is not null, waits_for
from postrider.snapshot_piece(relation => 'shelf', type => 'shop.stock.changed');
select event ->> 'type', event ->> 'subject', event #>> '{data, op}', event #> '{data, new, amount}'
from jsonb_array_elements(postrider.recorded()) event;

select postrider.clear_work();
select postrider.recorded(), postrider.enqueued();
