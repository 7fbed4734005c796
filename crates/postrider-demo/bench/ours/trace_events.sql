-- Gives each event the trace of a caller, one in a hundred of them sampled.
update {schema}.event set headers = jsonb_build_object('traceparent',
  '00-' || md5(seq::text) || '-' || left(md5(id::text), 16) || case when seq % 100 = 0 then '-01' else '-00' end);
vacuum analyze {schema}.event;
