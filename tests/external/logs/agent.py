"""An agent pays through a tool, which times out, and calls it again: the spans of what instruments the framework.

Usage: agent.py openinference|openllmetry|pydantic-ai OUT. The first two run LangChain, the third an MCP client. Needs
langchain, pydantic-ai-slim[mcp], openinference-instrumentation-langchain, opentelemetry-instrumentation-langchain,
opentelemetry-instrumentation-httpx and opentelemetry-exporter-otlp-proto-common. Speaks to the lab that started it only.
"""

import base64
import json
import os
import sys

import httpx
from google.protobuf.json_format import MessageToDict
from opentelemetry import trace
from opentelemetry.exporter.otlp.proto.common.trace_encoder import encode_spans
from opentelemetry.sdk.resources import Resource
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import SimpleSpanProcessor
from opentelemetry.sdk.trace.export.in_memory_span_exporter import InMemorySpanExporter

CHARGE = {"customer": "acme", "amountCents": 4900}
TOLD = ("http.", "mcp.", "error.", "exception.", "gen_ai.operation", "gen_ai.tool.name", "gen_ai.tool.call", "tool.name")
TOLD += ("openinference.", "input.value", "traceloop.span", "traceloop.entity.name")
SPANS = InMemorySpanExporter()
PROVIDER = TracerProvider(resource=Resource({"service.name": "agent"}), shutdown_on_exit=False)
PROVIDER.add_span_processor(SimpleSpanProcessor(SPANS))
trace.set_tracer_provider(PROVIDER)


def langchain():
    from langchain.agents import create_agent
    from langchain.agents.middleware import wrap_tool_call
    from langchain.messages import AIMessage, ToolMessage
    from langchain.tools import tool
    from langchain_core.language_models.fake_chat_models import (
        FakeMessagesListChatModel,
    )

    class Model(FakeMessagesListChatModel):
        def bind_tools(self, *_, **__):
            return self

    @tool
    def create_charge(customer: str, amountCents: int) -> str:
        """Charges a customer."""
        charge = {"customer": customer, "amountCents": amountCents}
        return httpx.post(os.environ["RETRYSCOPE_URL"] + "/charges", json=charge, timeout=1.2).text

    @wrap_tool_call
    def tell(request, run):
        try:
            return run(request)
        except httpx.TimeoutException as error:
            return ToolMessage(str(error), tool_call_id=request.tool_call["id"])

    wishes = [AIMessage("", tool_calls=[{"name": "create_charge", "args": CHARGE, "id": f"call_{n}"}]) for n in (1, 2)]
    create_agent(Model(responses=[*wishes, AIMessage("completed")]), [create_charge], middleware=[tell]).invoke(
        {"messages": [{"role": "user", "content": "Charge acme $49.00."}]}
    )


def pydantic_ai():
    from pydantic_ai import Agent
    from pydantic_ai.mcp import MCPToolset
    from pydantic_ai.messages import ModelResponse, TextPart, ToolCallPart
    from pydantic_ai.models.function import FunctionModel

    def say(messages, _):
        n = len(messages) // 2 + 1
        if "ch_" in str(messages[-1].parts):
            return ModelResponse([TextPart("completed")])
        return ModelResponse([ToolCallPart("create_charge", {**CHARGE, "idempotencyKey": f"order-7-{n}"})])

    Agent.instrument_all()
    tools = MCPToolset(os.environ["RETRYSCOPE_MCP_URL"], read_timeout=1.2)
    Agent(FunctionModel(say), toolsets=[tools], retries=3).run_sync("Charge acme $49.00.")


def main(by, out):
    if by == "pydantic-ai":
        pydantic_ai()
    elif by == "openinference":
        from openinference.instrumentation.langchain import LangChainInstrumentor
        from opentelemetry.instrumentation.httpx import HTTPXClientInstrumentor

        HTTPXClientInstrumentor().instrument()
        LangChainInstrumentor().instrument()
        langchain()
    else:
        from opentelemetry.instrumentation.langchain import LangchainInstrumentor

        LangchainInstrumentor().instrument()
        langchain()
    form = MessageToDict(encode_spans(SPANS.get_finished_spans()))
    for span in (span for of in form["resourceSpans"] for scope in of["scopeSpans"] for span in scope["spans"]):
        for name in ("traceId", "spanId", "parentSpanId"):
            if name in span:
                span[name] = base64.b64decode(span[name]).hex()
        # What is long tells of the model, or has the paths of whoever made this.
        if "message" in span["status"]:
            span["status"]["message"] = span["status"]["message"].split("Traceback")[0]
        for has in [span, *span.get("events", [])]:
            told = [said for said in has.get("attributes", []) if said["key"].startswith(TOLD)]
            has["attributes"] = [said for said in told if len(str(said)) < 1_000]
    with open(out, "w", encoding="utf-8") as file:
        json.dump(form, file, separators=(",", ":"))
        file.write("\n")
    print("completed")


main(*sys.argv[1:])
