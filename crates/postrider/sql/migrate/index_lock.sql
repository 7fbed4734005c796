lock table {schema}.{table} in access exclusive mode;
