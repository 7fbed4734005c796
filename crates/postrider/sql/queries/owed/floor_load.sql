-- Last part, for a relay that starts: the newest sequence number drawn, and what was kept.
drawn as materialized (
  select last_value - (not is_called)::integer as seq from {schema}.event_seq
)
select d.seq as newest, k.numbers from drawn d cross join known k
