-- Expands a row of `job` into its jobs: those of its batch, or else the one that it stores.
--
-- Takes:
--   {row}  the alias of the row
--
-- Gives a select list that yields a row for each job: `id`, `event_seq`, `event_occurred_at` and
-- `is_batched`. The row's other columns, except `tenant`, apply to each of its jobs.
unnest(coalesce(({row}.batch).ids, array[{row}.id])) as id,
unnest(coalesce(({row}.batch).seqs, array[{row}.event_seq])) as event_seq,
unnest(coalesce(({row}.batch).times, array[{row}.event_occurred_at])) as event_occurred_at,
{row}.batch_size is not null as is_batched
