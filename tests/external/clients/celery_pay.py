"""Pays once in a Celery task that is acknowledged late and outlasts the visibility timeout.

Usage: celery_pay.py [keyed]. With keyed, the task id is the idempotency key.
"""

import os
import sys
from threading import Event

from celery import Celery, Task
from celery.contrib.testing.worker import start_worker
from frameworks import pay

redis = f"redis+socket://{os.environ['REDIS']}"
orders = Celery("orders", broker=redis, backend=redis)
orders.conf.task_acks_late = True
# By default the timeout is an hour, checked every 100 s.
orders.conf.broker_transport_options = {
    "visibility_timeout": 5,
    "unacked_restore_interval": 1,
    "unacked_restore_throttle": 1,
}
redelivered = Event()


@orders.task(bind=True)
def charge(self: Task) -> None:
    pay(self.request.id if "keyed" in sys.argv else None)
    if self.request.delivery_info["redelivered"]:
        redelivered.set()
    redelivered.wait()


with start_worker(orders, pool="threads", concurrency=2, perform_ping_check=False):
    charge.delay().get()
