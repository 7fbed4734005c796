-- Watches a table. $1 table, $2 type, $3 subject, $4 columns or null for all, $5 include, $6 key, $7 tenant.
select {schema}.watch($1::text::regclass, $2, $3, $4, $5, $6, $7, $8) as id
