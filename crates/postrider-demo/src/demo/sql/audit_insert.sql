-- Logs one `audit` attempt. $1 event, $2 attempt number, $3 whether it succeeded, $4 worker.
insert into postrider_demo_shop.audit (event_id, attempt, ok, worker) values ($1, $2, $3, $4)
