-- A shop in which each order raises the revision of one of five customers, and a ledger of its deliveries.
set search_path = public;
create table customer (id int primary key, version int not null default 0);
insert into customer select generate_series(0, 4);
create table ledger (place bigserial, customer int, version int);

create function place_order() returns void language sql as $$
  with c as (update customer set version = version + 1 where id = (select floor(random() * 5)) returning *)
  select postrider.record('order.placed', 'customer:' || c.id, to_jsonb(c)) from c
$$;

create function book(event jsonb) returns void language sql as $$
  insert into public.ledger (customer, version) values ((event #> '{data,id}')::int, (event #> '{data,version}')::int)
$$;

create view verdict as select
  (select sum(version) from customer) as orders,
  (select sum(version) from customer) - count(*) as missing,
  count(*) filter (where version <> nth) as misplaced
from (select version, row_number() over (partition by customer order by place) as nth from ledger) l;
