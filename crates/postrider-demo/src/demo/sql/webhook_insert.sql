-- Logs a received webhook. $1 partner, $2 event, $3 whether the signature is valid, $4 whether the
-- partner accepted it.
insert into postrider_demo_shop.webhook (partner, event_id, genuine, taken) values ($1, $2, $3, $4)
