-- The shop's schema: its orders, a journal of committed events, and the subscribers' output.
-- `ledger`, `audit` and `stock_move` have no primary key, so that an event handled twice shows up.
create table postrider_demo_shop.customer_order (
  id bigint primary key,
  status text not null,
  amount_cents bigint not null,
  revision integer not null
);

-- One row per event, written in the event's transaction. The verdict's source of truth.
create table postrider_demo_shop.journal (
  event_id uuid primary key,
  order_id bigint not null,
  revision integer not null,
  type text not null,
  amount_cents bigint not null,
  late boolean not null,
  xact xid8 not null default pg_current_xact_id()
);

-- Rolled-back events, logged after the rollback. They must not appear anywhere else.
create table postrider_demo_shop.abandoned (
  event_id uuid primary key,
  order_id bigint not null
);

-- Written by `search.index`: the current state of each order.
create table postrider_demo_shop.search_row (
  order_id bigint primary key,
  status text not null,
  amount_cents bigint not null,
  revision integer not null
);

-- Written by `billing.ledger`, in the transaction that settles its job.
create table postrider_demo_shop.ledger (
  order_id bigint not null,
  event_id uuid not null,
  amount_cents bigint not null,
  worker text not null
);

-- Written by `audit`: one row per attempt that ran to the end.
create table postrider_demo_shop.audit (
  event_id uuid not null,
  attempt integer not null,
  ok boolean not null,
  worker text not null
);

-- Written by `fulfilment`, in the transaction of each step. `event_id` is the payment that it waited for.
create table postrider_demo_shop.stock_move (
  order_id bigint not null,
  step text not null,
  event_id uuid
);

-- Written by the partners: one row per webhook received, accepted or not.
create table postrider_demo_shop.webhook (
  partner text not null,
  event_id uuid not null,
  genuine boolean not null,
  taken boolean not null
);

-- One row per message that the --sink broker received, duplicates included.
create table postrider_demo_shop.arrived (
  event_id uuid not null
);

-- Killed workers and the jobs that they were running.
create table postrider_demo_shop.kill (
  worker text not null,
  session_id uuid not null,
  job_ids bigint[] not null
);

-- The run itself. One row.
create table postrider_demo_shop.run (
  started_at timestamptz not null default clock_timestamp(),
  finished_at timestamptz
);
insert into postrider_demo_shop.run default values;
