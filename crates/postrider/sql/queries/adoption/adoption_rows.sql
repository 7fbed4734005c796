-- The first 200 rows that were set aside. $1 adoption. Index: adoption_row_set_aside.
select r.id, r.type, r.subject, r.problem, r.source from {schema}.adoption_row r
where r.adoption_id = $1 and r.problem is not null order by r.id limit 200
