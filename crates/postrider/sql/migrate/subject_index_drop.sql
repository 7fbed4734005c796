-- Returns the next statement for dropping the indexes by subject, or no row when done. The index of
-- `event` takes those of its partitions along, but neither those of an interrupted build nor those
-- of the copies of a day. `job_step_of_subject` is the last to go.
select i.relkind = 'I' as is_partitioned,
  format('drop index %sif exists %s.%I', case when i.relkind = 'i' then 'concurrently ' end,
    {schema_literal}, i.relname) as statement
from pg_index x
join pg_class i on i.oid = x.indexrelid
join pg_class t on t.oid = x.indrelid
where i.relnamespace = to_regnamespace({schema_literal}) and not i.relispartition
  and (i.relname in ('event_of_subject', 'job_step_of_subject')
    or t.relname ~ '^event_(default|[0-9]{8}(_kept)?)$'
      and i.relname ~ '_(of_subject|subject_seq_idx[0-9]*)$')
order by i.relkind = 'I' desc, t.relname
limit 1
