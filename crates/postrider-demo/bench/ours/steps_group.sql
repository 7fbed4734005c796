-- Enqueues :n jobs, in a closed group if :grouped is 1.
select count(*) from (
  select jsonb_agg(jsonb_build_object('kind', 'process', 'arguments', i)
    || case :grouped when 1 then '{"group": "all"}' else '{}' end::jsonb) as jobs
  from generate_series(1, :n) i group by i / 5000) b, {schema}.enqueue_many(b.jobs);
select {schema}.close_group('all', 'group.finished') where :grouped = 1;
vacuum analyze {schema}.job_group, {schema}.group_member;
