"""The Django app. Declare jobs on its `app`, in a module `jobs` of any installed app.

```python
# settings.py
INSTALLED_APPS = ["postrider_client.django", "shop"]
POSTRIDER = {"STRICT": True}

# shop/jobs.py
from postrider_client import Job
from postrider_client.django import app


@app.job("order.confirm")
def confirm(job: Job[int]) -> None:
    Order.objects.filter(id=job.arguments).update(is_confirmed=True)


# shop/views.py
from django.db import connection, transaction

with transaction.atomic():
    order = Order.objects.create()
    confirm.enqueue(connection, order.id)
```

`manage.py migrate` installs or upgrades Postrider's schema, and stores the declarations.
`manage.py postrider_worker` runs the handlers, and `manage.py postrider COMMAND` runs any command
of the program. For Django's own tasks, see `postrider_client.django.tasks`.

## Settings

The setting `POSTRIDER` is a dictionary. Any other key than these raises `ImproperlyConfigured`.

| Key | Default | Meaning |
|---|---|---|
| `DATABASE` | `"default"` | The alias in `DATABASES` of the database that has the jobs |
| `SCHEMA` | `POSTRIDER_SCHEMA`, or `"postrider"` | The schema in which Postrider is installed |
| `STRICT` | `POSTRIDER_STRICT`, or false | `strict` of `App`. Set it in every new project |
| `CONTINUE_AFTER_ROLLBACK` | Its variable, or false | `continue_after_rollback` of `App` |
| `NAME` | None | `name` of `App` |
| `PASSWORD` | None | A function that returns the engine's password; see `DatabaseLogin` |
| `FLEET` | The `POSTRIDER_FLEET` variables | A `Fleet` of further databases. It needs `ALIASES` |
| `ALIASES` | None | Django's alias for each `Database.name`, or a function of a `Database` |
"""

from ._aliases import current_alias, use_alias
from ._app import app
from ._request import current_job, use_headers

__all__ = ["app", "current_alias", "current_job", "use_alias", "use_headers"]
