"""An order service behind django-idempotency-key with default settings. Prints its port."""

import json
import time

import store
from django.conf import settings
from django.core.servers.basehttp import run
from django.core.wsgi import get_wsgi_application
from django.http import HttpRequest, JsonResponse
from django.urls import path

settings.configure(
    ALLOWED_HOSTS=["127.0.0.1"],
    MIDDLEWARE=["idempotency_key.middleware.IdempotencyKeyMiddleware"],
    ROOT_URLCONF=__name__,
)


def orders(request: HttpRequest) -> JsonResponse:
    if request.method == "GET":
        return JsonResponse({"count": store.count()})
    item = json.loads(request.body)["item"]
    time.sleep(store.HANDLER_SECONDS)
    order = store.insert(request.headers.get("Idempotency-Key"), item)
    return JsonResponse({"id": order, "item": item}, status=201, headers={"Location": f"/orders/{order}"})


urlpatterns = [path("orders", orders), path("refunds", orders)]
run("127.0.0.1", 0, get_wsgi_application(), threading=True, on_bind=lambda port: print(port, flush=True))
