-- The parts of an erasure for steps and groups; `erase_rows.sql` explains their parameters.

-- Ends the selected groups without an event, which cancelling their jobs would otherwise cause.
create or replace function {schema}.erase_groups(w jsonb, after bigint,
  out last bigint, out counts jsonb) language plpgsql as $$
declare
  deletes boolean := w -> 'delete';
  ids bigint[];
begin
  select case count(*) when 2000 then max(g.id) end, array_agg(g.id) filter (
      where {schema}.is_selected(w, g.tenant, g.name, null, null, null)
        and (deletes or g.finished_at is null))
    into last, ids
    from (select * from {schema}.job_group g where g.id > after order by g.id limit 2000) g;
  counts := jsonb_build_object('other_rows', cardinality(ids));
  if not (w -> 'dry_run')::boolean then
    update {schema}.job_group g set finished_at = coalesce(g.finished_at, now()),
      name = case when deletes then 'erased-' || gen_random_uuid() else g.name end,
      tenant = case when deletes then '' else g.tenant end
    where g.id = any(ids);
  end if;
end
$$;

-- Clears the copies of selected events in the waits of any job, and deletes the steps of expired
-- jobs.
create or replace function {schema}.erase_waits(w jsonb, after bigint,
  out last bigint, out counts jsonb) language plpgsql as $$
declare
  deletes boolean := w -> 'delete';
  ids bigint[];
  names text[];
begin
  select s.job_id into last from {schema}.job_step s where s.job_id > after
  order by s.job_id offset 1999 limit 1;
  select array_agg(s.job_id), array_agg(s.name) into ids, names from {schema}.job_step s
    where s.job_id > after and s.job_id <= coalesce(last, 9223372036854775807)
      and (s.subject_hash is not null or s.subject <> 'erased')
      and {schema}.is_selected(w, s.tenant, s.subject, s.output ->> 'key', s.output -> 'data', null)
      and (deletes or not s.output -> 'headers' ? 'postrider-erased');

  counts := jsonb_build_object('other_rows', cardinality(ids));
  if (w -> 'dry_run')::boolean then
    return;
  end if;

  update {schema}.job_step s
    set output = s.output - '{body,content_type}'::text[]
      || '{"data": null, "headers": {"postrider-erased": "true"}}'
        || case when deletes then '{"subject": "erased", "key": "erased"}' else '{}' end::jsonb,
      subject = case when deletes then 'erased' else s.subject end,
      subject_hash = case when not deletes then s.subject_hash end
    where s.job_id = any(ids) and (s.job_id, s.name) in (select * from unnest(ids, names));

  delete from {schema}.job_step s
    where s.job_id > after and s.job_id <= coalesce(last, 9223372036854775807)
      and (select true from {schema}.job j where j.id = s.job_id) is null
      and (select true from {schema}.job_history h where h.id = s.job_id limit 1) is null;
end
$$;
