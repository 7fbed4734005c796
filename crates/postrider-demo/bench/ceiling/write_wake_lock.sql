-- An order and its event, notifying only if a relay holds the wake lock. For pgbench only.
begin;
insert into ceiling.orders(status,amount) values('placed',1);
select ceiling.record_wake_lock('order.placed','order:1','{"a":1,"b":"some thin payload"}');
commit;
