-- Three outbox tables in Debezium's layout: one without a trigger, one adopted, and one finished.
create table ceiling.outbox (
  id uuid primary key, aggregatetype varchar(255) not null, aggregateid varchar(255) not null,
  type varchar(255) not null, payload jsonb);
create table ceiling.adopted (like ceiling.outbox including all);
create table ceiling.finished (like ceiling.outbox including all);
