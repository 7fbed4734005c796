-- Last part: only counts the jobs. `last_id` is null after the last batch.
select max(l.id) as last_id, count(*) as looked_at, (select count(*) from able) as changed from scanned l
