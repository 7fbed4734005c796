-- Records a migration where the first release does not look for it.
update {schema}.function_set set schema_version = {version};
