-- Every glob that any endpoint uses. Read when a type is declared.
select distinct g.glob from {schema}.endpoint_glob g
