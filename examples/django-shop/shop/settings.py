"""Settings for trying the shop on your own machine."""

import os

from psycopg.conninfo import conninfo_to_dict

given = conninfo_to_dict(os.environ["DATABASE_URL"])
DATABASES = {
    "default": {
        "ENGINE": "django.db.backends.postgresql",
        "NAME": given.pop("dbname"),
        **{key.upper(): given.pop(key, "") for key in ("user", "password", "host", "port")},
        "OPTIONS": {**given, "pool": True},
    }
}
INSTALLED_APPS = ["postrider_client.django", "shop"]
POSTRIDER = {"STRICT": True}

DEBUG = True
DEFAULT_AUTO_FIELD = "django.db.models.BigAutoField"
EMAIL_BACKEND = "django.core.mail.backends.console.EmailBackend"
ROOT_URLCONF = "shop.views"
SECRET_KEY = "not a secret"
