-- Two identical tables with a time. A timer follows that of `timed`.
drop table if exists ceiling.timed, ceiling.untimed cascade;
create table ceiling.timed (id bigint primary key, starts_at timestamptz);
insert into ceiling.timed select i, now() + interval '30 days' from generate_series(1, 20000) i;
create table ceiling.untimed (like ceiling.timed including all);
insert into ceiling.untimed select * from ceiling.timed;
select {schema}.set_timer('remind', 'ceiling.timed', 'starts_at', before => '1 day');
vacuum analyze ceiling.timed, ceiling.untimed, {schema}.job, {schema}.unique_key
