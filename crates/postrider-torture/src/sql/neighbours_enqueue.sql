-- Enqueues a healthy job. Unless a guilty job is unfinished, it adds one with two more neighbours. Returns
-- whether it did.
with guilty as materialized (
  select postrider.enqueue('guilty', '"MISDEED"', max_attempts => ATTEMPTS) where not exists (
    select from postrider.job j join postrider.subscription s on s.id = j.subscription_id where s.name = 'guilty'))
select count(postrider.enqueue('healthy')) > 1 from generate_series(0, 2 * (select count(*) from guilty))
