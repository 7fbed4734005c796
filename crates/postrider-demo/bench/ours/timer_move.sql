-- Changes a time that a timer follows.
begin;
update ceiling.{table} set starts_at = starts_at + interval '1 minute'
where id = (select 1 + floor(random() * 20000)::bigint);
commit;
