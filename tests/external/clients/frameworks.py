"""Pays once through a framework with its default retry settings.

Usage: frameworks.py langchain|langgraph|approval [keyed]. With keyed, the step's id is the idempotency key.
"""

import os
import sys

import httpx

# Shared, because creating a client takes longer than the call.
client = httpx.Client(base_url=os.environ["RETRYSCOPE_URL"])


def pay(key: str | None = None) -> None:
    order = {"customer": "acme", "amountCents": 4900}
    headers = {"Idempotency-Key": key} if key else {}
    client.post("/charges", json=order, headers=headers).raise_for_status()


def langchain(keyed: bool) -> None:
    """An agent whose model calls a tool once, and then says that it is done."""
    from langchain.agents import create_agent
    from langchain.agents.middleware import ToolRetryMiddleware
    from langchain.tools import ToolRuntime, tool
    from langchain_core.language_models.fake_chat_models import GenericFakeChatModel
    from langchain_core.messages import AIMessage

    class Model(GenericFakeChatModel):
        def bind_tools(self, _tools: object, **_settings: object) -> "Model":
            return self

    @tool
    def create_charge(runtime: ToolRuntime) -> str:
        """Charge the customer."""
        pay(runtime.tool_call_id if keyed else None)
        return "charged"

    call = {"name": "create_charge", "args": {}, "id": "call-1"}
    model = Model(messages=iter([AIMessage("", tool_calls=[call]), AIMessage("Done.")]))
    agent = create_agent(model, [create_charge], middleware=[ToolRetryMiddleware()])
    messages = agent.invoke({"messages": "Charge acme."})["messages"]
    assert [message.content for message in messages[-2:]] == ["charged", "Done."], messages


def langgraph(_keyed: bool) -> None:
    from langgraph.graph import START, StateGraph
    from langgraph.types import RetryPolicy

    def node(state: dict[str, object]) -> dict[str, object]:
        pay()
        return state

    StateGraph(dict).add_node("pay", node, retry_policy=RetryPolicy()).add_edge(START, "pay").compile().invoke({})


def approval(_keyed: bool) -> None:
    """Pays, then waits for approval. A resumed node restarts from its first line."""
    from langgraph.checkpoint.memory import InMemorySaver
    from langgraph.graph import START, StateGraph
    from langgraph.types import Command, interrupt

    def node(_state: dict[str, object]) -> dict[str, object]:
        pay()
        return {"receipt": interrupt("Send a receipt?")}

    graph = StateGraph(dict).add_node("pay", node).add_edge(START, "pay").compile(checkpointer=InMemorySaver())
    thread = {"configurable": {"thread_id": "order-7"}}
    graph.invoke({}, thread)
    graph.invoke(Command(resume=True), thread)


if __name__ == "__main__":
    globals()[sys.argv[1]]("keyed" in sys.argv)
