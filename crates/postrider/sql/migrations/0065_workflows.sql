alter table {schema}.job_step
  -- Null for a step with a result, a sleep, and a wait for an event. Otherwise one of:
  --   'failure'    a step with attempts of its own that has failed. It is finished once they are
  --                used up, and `output` has the last `error`.
  --   'condition'  a wait until the handler's check returns something, which becomes `output`.
  --   'children'   a wait for the jobs of the group whose name is `subject`.
  add column kind text,
  -- The lease of the run that stored it, which shows that this run made progress.
  add column lease_token bigint,
  -- How many of its own attempts, or of its children, have failed.
  add column failures integer,
  -- Whether the handler began another step after it got those failures. A retry then keeps them.
  add column is_handled boolean,
  -- What a wait hears, unless that is one `type` in its job's tenant: `types`, an object from each
  -- type to null and from each glob to its regular expression; `filter`; and `without_tenant`.
  -- `type` then lists the types for people.
  add column selection jsonb,
  -- With `event_occurred_at` and `listed_up_to`, where an open wait continues its search.
  add column search_seq bigint,
  -- Only in the row without a name: the job's discard event.
  add column discard_event_id uuid;

-- The regular expression of a `type` that is a glob.
alter table {schema}.awaited_type add column pattern text;

alter table {schema}.job_group
  add column cancelled_at timestamptz,
  -- The lowest id of a member that may still have to be cancelled.
  add column cancel_from bigint,
  -- Whether children go on when their parent is cancelled.
  add column is_detached boolean;

-- Only children have these. Their parent gets `error` if there is one, and otherwise `output`. A
-- child that has ended with neither was erased.
alter table {schema}.group_member
  add column place integer,
  add column output jsonb,
  add column error text;
