-- A table of jobs with one row for each job of a batch. `row_id` is the id of the stored row.
(select id as row_id, id, event_seq, event_occurred_at, {columns} from {schema}.{table}
union all
select id, unnest((batch).ids[2:]), unnest((batch).seqs[2:]), unnest((batch).times[2:]), {columns}
from {schema}.{table} where batch_size is not null)
