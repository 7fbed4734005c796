-- Second half: gives the selected completed jobs rows of their own.
select {schema}.split_off_completed(array(select id from picked where is_batched))::text as nothing
