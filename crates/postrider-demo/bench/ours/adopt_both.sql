-- An order, its outbox row, and the event that an adoption would record, all written by the writer.
begin;
insert into ceiling.orders(status,amount) values('placed',1);
insert into ceiling.{table} values(gen_random_uuid(),'order','1','placed','{"a":1,"b":"some thin payload"}')
  returning {schema}.record('order.placed','order:1',payload,aggregateid,'',jsonb_build_object('id',id),id);
commit;
