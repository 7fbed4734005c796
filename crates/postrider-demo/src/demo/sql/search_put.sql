-- Copies an order's current state for `search.index`. $1 order. Changes nothing if the order is
-- gone or the copy is up to date. Indexes: customer_order_pkey, search_row_pkey.
insert into postrider_demo_shop.search_row as s (order_id, status, amount_cents, revision)
select id, status, amount_cents, revision from postrider_demo_shop.customer_order where id = $1
on conflict (order_id) do update
set status = excluded.status, amount_cents = excluded.amount_cents, revision = excluded.revision
where s.revision < excluded.revision
