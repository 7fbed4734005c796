-- Logs a step of `fulfilment`. $1 order, $2 step, $3 the event of the payment, if there was one.
insert into postrider_demo_shop.stock_move (order_id, step, event_id) values ($1, $2, $3)
