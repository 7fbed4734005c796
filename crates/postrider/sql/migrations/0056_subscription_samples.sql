-- What a subscription did in the `minutes` from `at`. One that was idle has no row. A row of subscription 0
-- says that an engine looked at them all, which tells idle from unknown.
-- `timed` counts the attempts in `total_us`. `is_partial`: an older program, which counts nothing, ran it too.
create table {schema}.subscription_sample (
  at timestamptz not null,
  subscription_id integer not null,
  minutes smallint not null default 1,
  is_partial boolean not null default false,
  completed bigint not null default 0,
  failed bigint not null default 0,
  discarded bigint not null default 0,
  timed bigint not null default 0,
  total_us bigint not null default 0,
  longest_us bigint not null default 0,
  lag_ms bigint not null default 0,
  primary key (subscription_id, at, minutes)
) with (fillfactor = 70);
create index subscription_sample_age on {schema}.subscription_sample (minutes, at);

-- What an engine says about itself in the list of workers. Null for pulls and older programs.
alter table {schema}.session add column host text, add column sinks text[], add column is_piped boolean;
