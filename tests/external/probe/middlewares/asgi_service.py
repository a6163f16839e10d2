"""An order service behind asgi-idempotency-header with its memory backend. Prints its port."""

import asyncio
import socket

import store
import uvicorn
from fastapi import FastAPI, Request
from fastapi.responses import JSONResponse
from idempotency_header_middleware import IdempotencyHeaderMiddleware
from idempotency_header_middleware.backends import MemoryBackend

app = FastAPI()
app.add_middleware(IdempotencyHeaderMiddleware, backend=MemoryBackend())


@app.get("/orders")
async def count() -> dict[str, int]:
    return {"count": store.count()}


@app.post("/orders")
@app.post("/refunds")
async def create(request: Request) -> JSONResponse:
    item = (await request.json())["item"]
    await asyncio.sleep(store.HANDLER_SECONDS)
    order = store.insert(request.headers.get("Idempotency-Key"), item)
    return JSONResponse({"id": order, "item": item}, 201, {"Location": f"/orders/{order}"})


listener = socket.create_server(("127.0.0.1", 0))
print(listener.getsockname()[1], flush=True)
uvicorn.Server(uvicorn.Config(app, access_log=False)).run([listener])
