from datetime import timedelta

from django.db import connection, transaction
from django.http import HttpRequest, JsonResponse
from django.urls import path
from django.views.decorators.http import require_POST

from .jobs import OrderRef, expire, order_placed
from .models import Order


@require_POST
@transaction.atomic
def place(request: HttpRequest) -> JsonResponse:
    order = Order.objects.create(email=request.POST["email"])
    order_placed.record(connection, f"order:{order.id}", OrderRef(order.id))
    expire.enqueue(connection, OrderRef(order.id), delay=timedelta(days=1))
    return JsonResponse({"id": order.id})


@require_POST
def pay(_: HttpRequest, order_id: int) -> JsonResponse:
    paid = Order.objects.filter(id=order_id, state="placed").update(state="paid")
    return JsonResponse({"paid": bool(paid)})


urlpatterns = [path("orders", place), path("orders/<int:order_id>/pay", pay)]
