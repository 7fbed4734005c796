-- Like `enqueue`, with $14 headers. A job without them needs no schema that knows them.
select translate({schema}.enqueue($1, $2::jsonb, $3::timestamptz, $4::interval, $5, $6::integer, $7, $8,
  $9::text[], coalesce($10::text[], '{pending}'), $11::interval, $12::interval, $13::interval,
  headers => $14::jsonb)::text, ',()', ' ')
