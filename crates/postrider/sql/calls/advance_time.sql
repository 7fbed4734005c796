select {schema}.advance_time($1::text::bigint * interval '1 millisecond')::text
