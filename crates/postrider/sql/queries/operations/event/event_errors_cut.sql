-- Tells whether `event_page_error` may miss failed events, because its scans stop at `:scan_max`
-- rows. Each subquery here finds a row only if the table has more than that.
--
-- Parameters:
--   :scan_max  bigint  the maximum number of rows that it scans in each table
--
-- Indexes: those of event_page_error. Always one row.
select
  (select x.seq from {schema}.fanout_failure x order by x.seq desc offset :scan_max limit 1)
    is not null
  or (
    select h.id
    from {schema}.job_history h
    where h.state = 'discarded'
    order by h.id desc offset :scan_max limit 1
  ) is not null
  -- An unfinished job that has failed is missed only if both of these scans are cut short.
  or (select a.job_id from {schema}.job_attempt a order by a.job_id desc offset :scan_max limit 1)
      is not null
    and (select j.id from {schema}.job j order by j.id desc offset :scan_max limit 1)
      is not null
  as is_cut
