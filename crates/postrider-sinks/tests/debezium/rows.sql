-- The rows that both Debezium and Postrider send. The tests' event type is `a.b`.
insert into public.outbox_json values
  ('00000000-0000-4000-8000-000000000001', 'a', '7', 'b',
    '{"total":19.90,"id":9007199254740993,"lines":[{"note":"é \"a\"\n😀"}],"gift":null}'),
  ('00000000-0000-4000-8000-000000000002', 'a', 'é "a" \ / 😀', 'b', '"text"'),
  ('00000000-0000-4000-8000-000000000003', 'a', '7', 'b', null);

insert into public.outbox_text values
  ('00000000-0000-4000-8000-000000000004', 'a', '7', 'b', e'<a>\b\t\n\f\r\x1f</a>'),
  ('00000000-0000-4000-8000-000000000005', 'a', '7', 'b', '{"b":1,  "a":2}');

insert into public.outbox_bytes values
  ('00000000-0000-4000-8000-000000000006', 'a', '7', 'b', '\x00ff10fe');

insert into public.outbox_expanded values
  ('00000000-0000-4000-8000-000000000007', 'a', '7', 'b',
    '{"total":19.5,"lines":[{"note":"é"}],"gift":null}');
