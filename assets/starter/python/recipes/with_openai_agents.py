"""`once` in the OpenAI Agents SDK. `await run_agent(model, "Pay invoice 1042")` raises if a person must decide."""

from agents import Agent, Model, Runner, UserError, function_tool

from billing import DATABASE, INVOICES, KEY_LIFETIME_SECONDS, UnknownOutcomeError, send_charge
from once import once


# By default the SDK turns an exception into a message to the model, which then retries. This stops the run.
@function_tool(failure_error_function=None)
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
    # If your tool is `async def`, write `await once_async(...)` here, with an async `send`.
    operation = once(
        f"charge:{invoice.id}",
        args,
        send_charge,
        material=["customer", "amountCents"],
        key_lifetime_seconds=KEY_LIFETIME_SECONDS,
        database=DATABASE,
    )
    if operation.outcome == "unknown":
        raise UnknownOutcomeError(operation)
    return f"{operation.outcome}: {operation.response or operation.reason}"


async def run_agent(model: Model | str, prompt: str) -> str:
    agent = Agent(name="Billing", instructions="Pay the invoices.", model=model, tools=[pay_invoice])
    try:
        return str((await Runner.run(agent, prompt)).final_output)
    except UserError as error:
        # The SDK wraps the tool's exception.
        raise error.__cause__ or error from None
