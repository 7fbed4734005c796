-- The latency baseline: a writer inserts a row and notifies, and a listener claims it by deleting
-- it.
drop table if exists ceiling.bare;
create table ceiling.bare (id bigint primary key, at timestamptz not null default clock_timestamp());
