-- The relay is awake, so writers can stop notifying.
select pg_advisory_unlock({bell_key})
