-- Lists every glob that any endpoint uses, to match them with a type that is being declared.
select distinct g.glob
from {schema}.endpoint_glob g
