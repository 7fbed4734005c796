# Django's fields are generic only for type checkers, so their annotations need the quotes.
# ruff: noqa: UP037

from django.db import models


class Order(models.Model):
    id: int
    email: "models.EmailField[str, str]" = models.EmailField()
    state: "models.CharField[str, str]" = models.CharField(max_length=10, default="placed")
