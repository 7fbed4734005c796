-- Records :n events under a running relay, of the awaited type if :awaited is 1. No job waits for their subjects.
begin;
select pg_current_xact_id();
insert into {schema}.event (seq, occurred_at, id, tenant, type, subject, key, data)
select nextval('{schema}.event_seq'), clock_timestamp(), gen_random_uuid(), '',
  case :awaited when 1 then 'order.placed' else 'corpus.note.changed' end, 'note:' || i, 'note:' || i, '{"a":1}'
from generate_series(1, :n) i;
insert into {schema}.owed select seq, occurred_at from {schema}.event;
analyze {schema}.event (seq, occurred_at, type), {schema}.owed;
select {schema}.wake_relay('owed');
commit;
