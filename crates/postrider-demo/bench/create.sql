-- Creates the two benchmark schemas with their marker comment.
create schema ceiling;
comment on schema ceiling is 'Created by `postrider bench`; dropped when it ends.';
create schema postrider_bench;
comment on schema postrider_bench is 'Created by `postrider bench`; dropped when it ends.';
