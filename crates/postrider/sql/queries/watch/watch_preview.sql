-- The statements that watch_put would run, in order; parameters as there.
select {schema}.watch_preview($1::text::regclass, $2, $3, $4, $5, $6, $7, $8) as statements
