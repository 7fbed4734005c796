-- Second half: gives the selected unfinished jobs rows of their own, unless their batch is locked.
select cardinality({schema}.split_off(array(select id from picked where is_batched), null, false, false)) as jobs
