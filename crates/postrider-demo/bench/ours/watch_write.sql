-- Inserts a row and updates a watched column.
begin;
insert into ceiling.{table}(status, amount, note) values ('placed', 1, 'n');
update ceiling.{table} set amount = amount + 1 where id = (select 1 + floor(random() * 20000)::bigint);
commit;
