-- Records a migration where it does not keep older programs from starting.
update {schema}.function_set set {column} = {version};
