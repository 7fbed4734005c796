-- Updates a column that is not watched.
begin;
update ceiling.{table} set note = 'o' where id = (select 1 + floor(random() * 20000)::bigint);
commit;
