-- Whether event_list_error leaves failures unread. $1 maximum rows that it scans in each table.
-- Indexes: the same as there. Always one row.
select (select x.seq from {schema}.fanout_failure x order by x.seq desc offset $1 limit 1) is not null
  or (select h.id from {schema}.job_history h where h.state = 'discarded'
    order by h.id desc offset $1 limit 1) is not null
  -- Either scan finds the unfinished jobs that have failed.
  or (select a.job_id from {schema}.job_attempt a order by a.job_id desc offset $1 limit 1) is not null
    and (select j.id from {schema}.job j order by j.id desc offset $1 limit 1) is not null as is_cut
