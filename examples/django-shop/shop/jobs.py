"""A placed order gets a mail, and expires unless it is paid within a day."""

from dataclasses import dataclass

from django.core.mail import send_mail
from django.db import connection, transaction
from postrider_client import Delivery, Job
from postrider_client.django import app

from .models import Order


@dataclass
class OrderRef:
    order_id: int


order_placed = app.event("order.placed", OrderRef)
order_expired = app.event("order.expired", OrderRef)


@app.subscription("mail", order_placed, order_expired, in_order="skip")
def mail(delivery: Delivery[OrderRef]) -> None:
    order = Order.objects.get(id=delivery.event.data.order_id)
    news = delivery.event.type.removeprefix("order.")
    send_mail(f"Order {order.id}: {news}", "", "shop@example.com", [order.email])


@app.job("order.expire")
def expire(job: Job[OrderRef]) -> None:
    order_id = job.arguments.order_id
    with transaction.atomic():
        if Order.objects.filter(id=order_id, state="placed").update(state="expired"):
            order_expired.record(connection, f"order:{order_id}", job.arguments)
        job.complete(connection)
