-- `stuck` is the part of `backlog` that waits behind a held or retrying key. `excused` is the number
-- of the subscription's live jobs that piled up behind the replay, and count towards no backlog limit.
-- `unstarted` is the number of its replayed jobs that were waiting when that was last measured, or -1.
alter table {schema}.replay add column stuck bigint not null default 0,
  add column excused bigint not null default 0, add column unstarted bigint not null default -1;

-- The job ended with its replay, so the subscription has still missed the event.
alter table {schema}.replay_job add column is_cancelled boolean not null default false;
