-- Whether the wait `w` is for the subject, tenant and type of the event `e`. It ignores a filter.
(e.subject = w.subject
  and (e.tenant = w.tenant or e.tenant = '' and (w.selection ? 'without_tenant') is true)
  and (e.type = w.type or exists (
    select from jsonb_each_text(w.selection -> 'types') t(type, pattern)
    where e.type = t.type or e.type ~ t.pattern)))
