"""`once` in LangGraph. If a person must decide, the graph's result has an `__interrupt__` with the operation:

graph = build_graph(model.bind_tools(TOOLS), checkpointer)
result = graph.invoke({"messages": ["Pay invoice 1042"]}, config)
operation = result["__interrupt__"][0].value
# A person follows "When the outcome is unknown" in ../solution/README.md, and decides:
resolve(operation["id"], "completed", version=operation["version"], database=DATABASE)  # or "failed", to send it again
graph.invoke(Command(resume=True), config)
"""

from dataclasses import asdict
from typing import Any

from langchain_core.messages import BaseMessage
from langchain_core.runnables import Runnable
from langchain_core.tools import tool
from langgraph.checkpoint.base import BaseCheckpointSaver
from langgraph.graph import START, MessagesState, StateGraph
from langgraph.prebuilt import ToolNode, tools_condition
from langgraph.pregel import Pregel
from langgraph.types import interrupt

from billing import DATABASE, INVOICES, KEY_LIFETIME_SECONDS, send_charge
from once import once


@tool
def pay_invoice(invoice_id: str, description: str) -> str:
    """Charge the customer for an invoice."""
    # The operation ID comes from the invoice, which the model may select but not invent.
    # Never use the ID of the tool call, the run or the thread.
    invoice = INVOICES.get(invoice_id)
    if invoice is None:
        return f"There is no invoice {invoice_id}."
    args = {
        "invoice": invoice.id,
        "customer": invoice.customer,
        "amountCents": invoice.amount_cents,
        "description": description,
    }
    operation = once(
        f"charge:{invoice.id}",
        args,
        send_charge,
        material=["customer", "amountCents"],
        key_lifetime_seconds=KEY_LIFETIME_SECONDS,
        database=DATABASE,
    )
    # Resuming runs this tool again from the top, where `once` finds the person's decision. A resume without a
    # decision makes `interrupt` return, so the loop interrupts again.
    while operation.outcome == "unknown":
        interrupt(asdict(operation))
    return f"{operation.outcome}: {operation.response or operation.reason}"


TOOLS = [pay_invoice]


def build_graph(model: Runnable[Any, BaseMessage], checkpointer: BaseCheckpointSaver[Any]) -> Pregel[Any]:
    """`model` has TOOLS bound. An interrupt survives a restart only with a persistent checkpointer."""
    graph = StateGraph(MessagesState)
    graph.add_node("model", lambda state: {"messages": [model.invoke(state["messages"])]})
    graph.add_node("tools", ToolNode(TOOLS))
    graph.add_edge(START, "model")
    graph.add_conditional_edges("model", tools_condition)
    graph.add_edge("tools", "model")
    return graph.compile(checkpointer=checkpointer)
