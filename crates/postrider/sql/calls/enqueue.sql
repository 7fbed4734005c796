-- $1 kind, $2 arguments, $3 run_at, $4 delay, $5 priority, $6 max_attempts, $7 tenant, $8 key, $9
-- unique_by, $10 unique_states (both array literals), $11 unique_for, $12 debounce, $13
-- debounce_max; all text. Returns the id and the result, separated by a space. They are taken from
-- the row's text, `(7,inserted)`, because a function in FROM costs more to set up.
select translate({schema}.enqueue($1, $2::jsonb, $3::timestamptz, $4::interval, $5, $6::integer, $7, $8,
  $9::text[], coalesce($10::text[], '{pending}'), $11::interval, $12::interval, $13::interval)::text,
  ',()', ' ')
