-- A step's result as its handler wrote it, for later runs: jsonb reorders keys, rewrites numbers, and cannot
-- hold U+0000 or half a surrogate pair. Null if the text of `output` serves, as for a wait or a plain number.
alter table {schema}.job_step add column output_text text;
