-- Second part, when no handler returned anything: saves the join.
done as (
  select g.*, null::jsonb as output from gone g
)
