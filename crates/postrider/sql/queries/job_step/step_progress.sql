-- Stores a job's progress, without waiting for the disk. $1 id, $2 token, $3 progress. Always one row.
select set_config('synchronous_commit', 'off', true), {schema}.report_progress($1, $2, $3)
