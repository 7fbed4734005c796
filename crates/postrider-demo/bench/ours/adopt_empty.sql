-- Empties the outbox tables and the stored event ids.
truncate ceiling.outbox, ceiling.adopted, ceiling.finished, {schema}.record_key;
