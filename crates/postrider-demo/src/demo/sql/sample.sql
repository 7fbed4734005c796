-- Counts for the live view. Counting finished jobs slows down as they accumulate, and the view then
-- polls less often.
select (select count(*) from postrider_demo.owed) as owed,
  (select count(*) from postrider_demo.fanout_failure) as failed_fanouts,
  (select coalesce(sum(coalesce(batch_size, 1)), 0) from postrider_demo.job) as jobs,
  (select coalesce(sum(coalesce(batch_size, 1)), 0) from postrider_demo.job_history
   where state = 'completed') as handled,
  (select count(*) from postrider_demo.job_attempt where outcome = 'retry') as retries,
  (select count(*) from postrider_demo.job_step where subject_hash is not null and finished_at is null) as waiting,
  (select count(*) from postrider_demo_shop.stock_move where step <> 'reserve') as processes,
  array(select s.name from postrider_demo.session s where s.ended_at is null order by 1) as sessions,
  array(
    select (select coalesce(sum(coalesce(j.batch_size, 1)), 0)
            from postrider_demo.lease l cross join unnest(l.job_ids) held(id)
            join postrider_demo.job j on j.id = held.id and j.lease_token = l.token
            where l.session_id = s.id)
    from postrider_demo.session s where s.ended_at is null order by s.name) as running
