-- The schema is named, because a role called postrider would default to the schema of that name.
create table if not exists public.orders (id bigint primary key, cents bigint not null);
