-- Drops the demo's two schemas. Runs only after their marker comments were checked.
set lock_timeout = '20s';
drop schema if exists postrider_demo cascade;
drop schema if exists postrider_demo_shop cascade;
reset lock_timeout;
