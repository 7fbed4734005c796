-- The default table of Debezium's outbox router, and copies with other kinds of payload.
create table public.outbox_json (
  id uuid primary key, aggregatetype varchar(255) not null, aggregateid varchar(255) not null,
  type varchar(255) not null, payload jsonb);

-- The router reads this table with `table.expand.json.payload`.
create table public.outbox_expanded (like public.outbox_json including all);

create table public.outbox_text (like public.outbox_json including all);
alter table public.outbox_text alter payload type text;

create table public.outbox_bytes (like public.outbox_json including all);
alter table public.outbox_bytes alter payload type bytea using null;
