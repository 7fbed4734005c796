-- Tells whether this role may change the indexes by subject, whether that of events is complete,
-- and which copies of a day lack it. Retention attaches those while writers wait, and would
-- otherwise build their index then.
select pg_has_role(parent.relowner, 'usage') as is_owner,
  exists (
    select from pg_index x
    where x.indexrelid = to_regclass({schema_literal} || '.event_of_subject') and x.indisvalid)
    as is_valid,
  array(
    select c.relname::text
    from pg_class c
    where c.relnamespace = parent.relnamespace and c.relkind = 'r' and not c.relispartition
      and c.relname ~ '^event_[0-9]{8}(_kept)?$'
      and not exists (
        select from pg_index x
        where x.indrelid = c.oid and x.indisvalid
          and pg_get_indexdef(x.indexrelid) like '% (subject, seq)')) as copies
from pg_class parent
where parent.oid = to_regclass({schema_literal} || '.event')
