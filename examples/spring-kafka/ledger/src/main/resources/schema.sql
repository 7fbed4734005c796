-- The schema is named, because a role called postrider would default to the schema of that name.
-- Nothing here is unique: the inbox alone prevents a second entry.
create table if not exists public.ledger (order_id bigint not null, cents bigint not null);
