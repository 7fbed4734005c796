-- Every glob that some endpoint has. Asked when a type is declared.
select distinct g.glob from {schema}.endpoint_glob g
