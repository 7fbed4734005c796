-- Last part, for a starting relay: the newest sequence number and the saved checkpoint.
drawn as materialized (
  select last_value - (not is_called)::integer as seq from {schema}.event_seq
)
select d.seq as newest, k.numbers from drawn d cross join known k
