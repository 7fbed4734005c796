-- Removes everything but the waiting jobs.
truncate {schema}.event, {schema}.owed, {schema}.fanout, {schema}.job_history, {schema}.lease,
  {schema}.listed_event, {schema}.wait_feed, {schema}.job_group, {schema}.group_member;
delete from {schema}.job where id > (select coalesce(max(job_id), 0) from {schema}.job_step);
vacuum {schema}.job;
