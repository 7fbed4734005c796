-- Copies the current state of orders for `search.index`. $1 orders. Skips an order that is gone or
-- whose copy is up to date. Indexes: customer_order_pkey, search_row_pkey.
insert into postrider_demo_shop.search_row as s (order_id, status, amount_cents, revision)
select id, status, amount_cents, revision from postrider_demo_shop.customer_order where id = any($1)
-- Concurrent batches lock their rows in the same order, so they cannot deadlock.
order by id
on conflict (order_id) do update
set status = excluded.status, amount_cents = excluded.amount_cents, revision = excluded.revision
where s.revision < excluded.revision
