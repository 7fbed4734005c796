-- What the services of a travel agency do in SQL: give jobs headers, cancel a group, and record
-- events again. For psql, in a test database.
\set ON_ERROR_STOP on
\set QUIET on
\pset format unaligned
\pset tuples_only on

select result from postrider.enqueue('shop.report', '{"month": 1}', unique_by => '{month}',
  headers => '{"locale": "de"}');
select result from postrider.enqueue_many('[
  {"kind": "shop.report", "tenant": "acme", "group": "year", "headers": {"locale": "fr"}},
  {"kind": "shop.report", "tenant": "acme", "group": "year"}]');
select job ->> 'tenant', job #>> '{headers, locale}'
from jsonb_array_elements(postrider.enqueued()) job;

select postrider.cancel_group('year');
select postrider.cancel_group(name => 'year', tenant => 'acme');
select state, total, unfinished, cancelled from postrider.group_status('year', 'acme');

select cardinality(postrider.record_copies(is_copy => '{true, false}', events => '[
  {"type": "shop.order.placed", "subject": "order:1"},
  {"type": "shop.order.placed", "subject": "order:2"}]'));
select event ->> 'subject' from jsonb_array_elements(postrider.recorded()) event;

-- Without the job's lease, a step is not stored.
\set ON_ERROR_STOP off
select postrider.save_step_text(job_id => 1, token => 1, name => 'quote', output => '{"b": 1, "a": 2}',
  duration => '1 second');
\echo :SQLSTATE
