-- What the services of a shop do in SQL: back off at a backlog limit, apply a replayed event again,
-- write to an adopted outbox and order their writers. For psql, with `postrider` on the PATH.
\set ON_ERROR_STOP on
\set QUIET on
\pset format unaligned
\pset tuples_only on

select postrider.record('shop.order.placed', postrider.lock_key('order:1', 'acme'), '{"amount": 1}',
  tenant => 'acme') as first \gset
\! postrider backpressure set --tenant acme --backlog-max 1 >/dev/null
create function pg_temp.refusal() returns text language plpgsql as $$
declare
  field text;
begin
  perform postrider.record('shop.order.placed', 'order:2', tenant => 'acme');
  return 'recorded';
exception when sqlstate 'PR010' then
  get stacked diagnostics field = column_name;
  return 'refused for its ' || field;
end $$;
select pg_temp.refusal();
select result from postrider.enqueue('shop.report', '{"month": 1}', tenant => 'acme');
\! postrider backpressure remove --tenant acme >/dev/null
select pg_temp.refusal();

select postrider.first_time('accounting', :'first'::uuid);
select postrider.first_time('accounting', :'first'::text);
select postrider.first_time('accounting', :'first'::uuid, replay => '1');
select postrider.first_time(consumer => 'accounting', event_id => :'first'::text, replay => '1');

create table public.outbox (id bigint primary key, event_type text, payload jsonb, sent_at timestamptz);
insert into outbox values (1, 'shop.order.placed', '{"amount": 3}', now()), (2, 'shop.order.placed', '{"amount": 4}', null);
\! postrider adopt outbox outbox --subject 'row:{id}' --apply --force >/dev/null
begin;
insert into outbox values (3, 'shop.order.placed', '{"amount": 5}');
rollback;
insert into outbox values (4, 'shop.order.placed', '{"amount": 6}');
select subject, data, headers ->> 'outbox-id' from postrider.event where subject like 'row:%' order by seq;

create table public.shelf (id int primary key, amount int, note text);
select postrider.watch('shelf', 'shop.stock.changed', 'shelf:{id}', columns => '{amount}', named_only => true) is not null;
insert into shelf values (1, 1, '');
update shelf set note = 'dusty';
update shelf set amount = 2;
select data ->> 'op' from postrider.event where subject = 'shelf:1' order by seq;

select batch_place, result from postrider.enqueue_many('[
  {"kind": "shop.report", "arguments": {"month": 2}, "unique_by": ["month"], "unique_for": "1 hour"},
  {"kind": "shop.report", "arguments": {"month": 2}, "unique_by": ["month"], "unique_for": "1 hour"}]') order by 1;
