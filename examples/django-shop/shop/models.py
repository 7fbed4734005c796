from django.db import models


class Order(models.Model):
    id: int
    email: models.EmailField[str, str] = models.EmailField()
    state: models.CharField[str, str] = models.CharField(max_length=10, default="placed")
