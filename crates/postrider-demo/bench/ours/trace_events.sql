-- Adds a trace context to every event, and samples 1% of them.
update {schema}.event set headers = jsonb_build_object('traceparent',
  '00-' || md5(seq::text) || '-' || left(md5(id::text), 16) || case when seq % 100 = 0 then '-01' else '-00' end);
vacuum analyze {schema}.event;
