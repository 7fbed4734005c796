-- A watched table of invoices, which the benchmark pays one by one.
create table ceiling.invoice (id bigint primary key, is_paid boolean not null default false);
insert into ceiling.invoice (id) select generate_series(0, :n);
select {schema}.watch('ceiling.invoice', 'invoice.changed', 'invoice:{id}', '{is_paid}');
