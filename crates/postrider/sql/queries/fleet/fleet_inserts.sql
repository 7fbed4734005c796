-- How many rows were ever inserted into each of the databases $1 of this server, by its statistics. Always one row.
select array(select pg_stat_get_db_tuples_inserted(d.oid) from unnest($1) with ordinality d(oid, place) order by d.place)
  as inserts
