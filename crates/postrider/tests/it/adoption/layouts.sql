-- Outbox tables with rows, in the formats that the libraries write.
create table public.debezium (id uuid primary key, aggregatetype varchar(255) not null,
  aggregateid varchar(255) not null, type varchar(255) not null, payload bytea, timestamp bigint);
insert into debezium values (gen_random_uuid(), 'Shop', '7', 'Placed', '\x00ff', 1577836800123);

create table public.wolverine (id uuid primary key, owner_id int not null, destination varchar not null,
  deliver_by timestamptz, body bytea not null, attempts int default 0, message_type varchar not null);
insert into wolverine values
  (gen_random_uuid(), 1, 'kafka://topic/orders', null,
    -- 2020-01-01 in UTC, four headers (one of 200 bytes), and a message of seven bytes.
    '\x00007c8b4d8ed74804000000'::bytea || '\014content-type\020application/json'::bytea
      || '\004note\310\001'::bytea || convert_to(repeat('é', 100), 'UTF8')
      || '\011tenant-id\004acme\015partition-key\0017\007\000\000\000{"n":1}'::bytea, 0, 'Shop.Placed'),
  (gen_random_uuid(), 1, 'kafka://topic/orders', null, 'not an envelope', 0, 'Shop.Placed');

create table public.masstransit ("SequenceNumber" bigserial primary key, "EnqueueTime" timestamptz,
  "SentTime" timestamptz not null, "Headers" text, "MessageId" uuid not null, "ContentType" varchar(256) not null,
  "MessageType" text not null, "Body" text not null, "CorrelationId" uuid, "DestinationAddress" varchar(256));
insert into masstransit
select n, case n when 2 then now() + interval '1 day' end, '2020-01-01Z', '{"Tries": 2, "Content-Type": "x"}',
  gen_random_uuid(), 'application/vnd.masstransit+json', 'urn:message:Shop:Placed;urn:message:Shop:IEvent',
  '{"messageType": ["urn:message:Shop:Placed"], "message": {"n": 1}}', null, 'rabbitmq://mq/Shop:Placed'
from generate_series(1, 2) n;

create table public.modulith (id uuid primary key, listener_id text not null, event_type text not null,
  serialized_event text not null, publication_date timestamptz not null, completion_date timestamptz);
insert into modulith values
  (gen_random_uuid(), 'shop.Mail.on(Shop$Placed)', 'Shop$Placed', '{"n":1}', '2020-01-01Z', null),
  (gen_random_uuid(), 'shop.Stock.on(Shop$Placed)', 'Shop$Placed', '{"n":1}', '2020-01-01Z', now());

create table public.custom (id bigint, "eventType" text, body text, "createdAt" timestamp, published boolean)
  partition by list (published);
create table public.custom_new partition of custom for values in (false);
create table public.custom_old partition of custom default;
insert into custom values (9, 'Shop/Placed', '<a/>', '2020-01-01 01:00', false);
