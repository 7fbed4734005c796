-- A type with its own operators, like those of extensions, which not every server has. Where they
-- are not on the search path, a comparison silently takes those of `text`, whose order differs.
create type public.number;
create function public.number_in(cstring) returns public.number
  language internal immutable strict as 'int4in';
create function public.number_out(public.number) returns cstring
  language internal immutable strict as 'int4out';
create type public.number (
  input = public.number_in, output = public.number_out, like = integer, category = 'S');

create cast (public.number as text) with inout as implicit;
create cast (integer as public.number) without function as assignment;

create function public.number_order(public.number, public.number) returns integer
  language internal immutable strict as 'btint4cmp';

do $$
declare
  sign text;
  name text;
begin
  for sign, name in values ('<', 'lt'), ('<=', 'le'), ('=', 'eq'), ('>=', 'ge'), ('>', 'gt') loop
    execute format(
      'create function public.number_%2$s(public.number, public.number) returns boolean
         language internal immutable strict as ''int4%2$s'';
       create operator public.%1$s (
         function = public.number_%2$s, leftarg = public.number, rightarg = public.number)',
      sign, name);
  end loop;
end
$$;

create operator class public.number_ops default for type public.number using btree as
  operator 1 public.<, operator 2 public.<=, operator 3 public.=, operator 4 public.>=,
  operator 5 public.>, function 1 public.number_order;
