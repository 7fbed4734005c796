-- An order and its row in an outbox table.
begin;
insert into ceiling.orders(status,amount) values('placed',1);
insert into ceiling.{table} values(gen_random_uuid(),'order','1','placed','{"a":1,"b":"some thin payload"}');
commit;
