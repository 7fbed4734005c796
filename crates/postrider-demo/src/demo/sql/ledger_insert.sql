-- Books one payment for `billing.ledger`. $1 order, $2 event, $3 amount in cents, $4 worker. No
-- constraint prevents duplicates; only sharing the job's transaction does.
insert into postrider_demo_shop.ledger (order_id, event_id, amount_cents, worker)
values ($1, $2, $3, $4)
