-- A worker over HTTP has one session, whose `worker_id` is its own id. A pull from a queue with a
-- limit has a further session with that `worker_id`, which holds its share of the queue.
-- `client` is the name and version of the worker's package. Null for engines and single pulls.
alter table {schema}.session add column worker_id uuid, add column client text;

-- The subscriptions and job kinds with the sink `handler` that a consumer's workers may pull.
alter table {schema}.access_token add column handles text[] not null default '{}',
  add constraint only_a_consumer_names_handlers check (role = 'consumer' or handles = '{}');
