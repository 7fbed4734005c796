-- How a move finds its tenant's jobs in batches, whose rows name only their first job's tenant.

-- Returns the moving tenant's jobs in the next batches of the table `source`, which is `job` or
-- `job_history`. `m` is the move. `last` is the id of the last batch read, or null if none is left.
create or replace function {schema}.tenant_batch_window(m {schema}.tenant_move, source text,
  out last text, out ids bigint[]) language plpgsql as $$
begin
  -- Reads the batches above the id $1, until they have $2 jobs in all. `before` is the number of
  -- jobs in the earlier batches. $3 and $4 are the moving tenant and its shard.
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
