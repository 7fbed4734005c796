-- Fills the notification queue until a commit fails.
do $$ begin
  for i in 1..100000 loop
    perform pg_notify('torture', repeat('x', 7900));
    commit;
  end loop;
end $$
