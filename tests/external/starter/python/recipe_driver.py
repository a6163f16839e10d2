"""Runs a recipe with a scripted model, once per line of standard input. test_recipes.py describes the lines."""

import asyncio
import json
import sys
import uuid

import billing
from once import ConflictError, get, resolve


def openai_agents():
    from agents import set_tracing_disabled
    from agents.testing import ScriptedModel, assistant_message, function_call
    from with_openai_agents import run_agent

    set_tracing_disabled(True)

    def run(calls, _resume):
        steps = [[function_call("pay_invoice", call, call_id=uuid.uuid4().hex)] for call in calls]
        model = ScriptedModel([*steps, [assistant_message("done")]])
        try:
            return asyncio.run(run_agent(model, "Pay."))
        except billing.UnknownOutcomeError as error:
            return {"id": error.operation.id, "key": error.operation.key}

    return run


def langgraph():
    from langchain_core.messages import AIMessage
    from langchain_core.runnables import RunnableLambda
    from langgraph.checkpoint.memory import InMemorySaver
    from langgraph.types import Command
    from with_langgraph import build_graph

    script = []
    config = {"configurable": {}}
    graph = build_graph(RunnableLambda(lambda _: script.pop(0)), InMemorySaver())

    def run(calls, resume):
        if not resume:
            tool_calls = [{"name": "pay_invoice", "args": call, "id": uuid.uuid4().hex} for call in calls]
            script[:] = [*(AIMessage("", tool_calls=[call]) for call in tool_calls), AIMessage("done")]
            config["configurable"]["thread_id"] = uuid.uuid4().hex
        result = graph.invoke(Command(resume=True) if resume else {"messages": ["Pay."]}, config)
        for interrupt in result.get("__interrupt__", []):
            return {"id": interrupt.value["id"], "key": interrupt.value["key"]}
        return result["messages"][-1].content

    return run


run = {"with_openai_agents": openai_agents, "with_langgraph": langgraph}[sys.argv[1]]()
for job in map(json.loads, sys.stdin):
    billing.INVOICES["1042"] = billing.Invoice("1042", "acme", job["amountCents"])
    if job["decision"]:
        listed = get("charge:1042", database=billing.DATABASE)
        resolve(listed.id, job["decision"], version=listed.version, database=billing.DATABASE)
    try:
        result = run([{"invoice_id": id, "description": text} for id, text in job["calls"]], job["resume"])
    except ConflictError:
        result = "conflict"
    print(json.dumps(result), flush=True)
