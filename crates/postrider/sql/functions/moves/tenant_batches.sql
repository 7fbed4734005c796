-- Finds a moving tenant's jobs in *batches*, which are rows that stand for several jobs. Such a row
-- names only its first job's tenant, so each job in it must be looked at. The passes
-- `split_batches` and `split_history` of `tenant_passes.sql` then give the tenant's jobs rows of
-- their own.

-- Reads the next batches of the table `source`, which is `job` or `job_history`, and returns the
-- `ids` of the moving tenant's jobs in them. `m` is the move's row. The caller stores `last`, the
-- id of the last batch read, in `m.after_key` for the next call. It is null at the table's end.
create or replace function {schema}.tenant_batch_window(m {schema}.tenant_move, source text,
  out last text, out ids bigint[]) language plpgsql as $$
begin
  -- `scanned` takes whole batches until they have $2 jobs in all. `before` is the number of jobs in
  -- the earlier batches: with batches of 600, 600 and 600 and a limit of 1,000, it is 0, 600 and
  -- 1,200, so two are read. If the batches stay below the limit, the table has ended, and `having`
  -- makes `last` null.
  --
  --   %1$s, %2$I  the schema and the table
  --   $1          the id of the last batch of the previous call, or 0
  --   $2          the limit of jobs, which bounds the number of batches too
  --   $3, $4      the moving tenant, and its Citus shard or null
  execute format('with scanned as materialized (
        select * from (
          select t.id, t.batch, t.batch_size,
            sum(t.batch_size) over (order by t.id) - t.batch_size as before
          from %1$s.%2$I t where t.batch_size is not null and t.id > $1 order by t.id limit $2) t
        where t.before < $2)
      select (select max(id) from scanned having sum(batch_size) >= $2),
        array(select b.id from scanned s, %1$s.members(s.batch) b
          where %1$s.tenant_moves(b.tenant, $3, $4))',
      {schema_literal}, source)
    into last, ids using coalesce(m.after_key::bigint, 0), {schema}.tenant_rows_max(),
      m.tenant, m.shard;
end
$$;
