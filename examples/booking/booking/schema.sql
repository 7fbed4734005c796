create table if not exists public.bookings (
  id bigint generated always as identity primary key,
  customer text not null,
  title text not null,
  room text not null,
  guests integer not null,
  starts_at timestamptz not null,
  -- Every booking lasts from one full hour to the next.
  unique (room, starts_at)
);
create index if not exists bookings_of_customer on public.bookings (customer, starts_at);

-- The customers' inboxes, which stand in for mail.
create table if not exists public.messages (
  idempotency_key uuid primary key,
  customer text not null,
  text text not null,
  sent_at timestamptz not null default now()
);
create index if not exists messages_of_customer on public.messages (customer, sent_at);
