-- Lists the newest jobs that wait or have waited for a subject, for that subject's timeline.
-- `down_to` is the lowest job id that the search could read, and `is_indexed` says whether the
-- optional index exists.
--
-- Parameters:
--   :subject   text
--   :tenant    text    null for all
--   :before    bigint  only jobs with a lower id
--   :scan_max  bigint  the most steps to read, beside the rest of the last job's
--   :rows_max  bigint
--
-- Index: the optional job_step_of_subject, or else a_step_is_stored_once, backwards. Always one
-- row: its `down_to` is null if the scan was not cut short.
with
-- The lowest job id that the search may read. With the index, it needs a bound only if it skips the
-- steps of other tenants.
search as materialized (
  select i.is_indexed,
    case
      when not i.is_indexed then (
        select s.job_id
        from {schema}.job_step s
        where s.job_id < :before
        order by s.job_id desc offset :scan_max limit 1)
      when :tenant is not null then (
        select s.job_id
        from {schema}.job_step s
        where s.subject = :subject and s.job_id < :before
        order by s.job_id desc offset :scan_max limit 1)
    end as down_to
  from (select {has_valid_index(name => 'job_step_of_subject')} as is_indexed offset 0) i
)

select search.is_indexed, search.down_to,
  array(
    select distinct s.job_id
    from {schema}.job_step s
    where {waits_for_subject(step => s, subject => :subject)}
      and s.job_id < :before
      and s.job_id >= coalesce(search.down_to, 0)
      and (:tenant is null or s.tenant = :tenant)
    order by s.job_id desc limit :rows_max) as job_ids
from search
