-- Stores the events that the broker received. $1 event ids, in arrival order.
insert into postrider_demo_shop.arrived (event_id) select unnest($1::uuid[])
