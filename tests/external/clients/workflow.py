"""Pays once in a Temporal workflow with default retry settings, on a local development server.

Usage: workflow.py [keyed]. With keyed, the run and activity ids form the idempotency key.
"""

import asyncio
import sys
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta
from shutil import which

from frameworks import pay
from temporalio import activity, workflow
from temporalio.testing import WorkflowEnvironment
from temporalio.worker import Worker


@activity.defn
def charge() -> None:
    step = activity.info()
    pay(f"{step.workflow_run_id}-{step.activity_id}" if "keyed" in sys.argv else None)


@workflow.defn(sandboxed=False)
class Order:
    @workflow.run
    async def run(self) -> None:
        await workflow.execute_activity(charge, start_to_close_timeout=timedelta(minutes=5))


async def work() -> None:
    async with await WorkflowEnvironment.start_local(dev_server_existing_path=which("temporal")) as server:
        with ThreadPoolExecutor() as threads:
            settings = {"workflows": [Order], "activities": [charge], "activity_executor": threads}
            async with Worker(server.client, task_queue="orders", **settings):
                await server.client.execute_workflow(Order.run, id="order-7", task_queue="orders")


asyncio.run(work())
