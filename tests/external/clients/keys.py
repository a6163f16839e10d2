"""Counts the idempotency keys that a language model invents for one charge, in fresh conversations and when asked to retry.

Usage: keys.py [MODEL [TIMES]]. Needs torch and transformers, downloads the model, and samples at its default temperature.
"""

import re
import sys
from collections import Counter

import torch
from transformers import AutoModelForCausalLM, AutoTokenizer, set_seed

NAME = sys.argv[1] if len(sys.argv) > 1 else "ibm-granite/granite-4.0-350m"
TIMES = int(sys.argv[2]) if len(sys.argv) > 2 else 50


# No return annotation: it would become part of the tool schema in the prompt.
def create_charge(customer: str, amount_cents: int, idempotency_key: str):
    """Charges a customer.

    Args:
        customer: Who is charged.
        amount_cents: The amount in cents.
        idempotency_key: A key that names this charge. A request with a key that was used before makes no new charge.
    """


def failed_call(key: str) -> list[dict[str, object]]:
    """The first call and its result. An agent SDK tells the model no more than this about a timeout."""
    arguments = {"customer": "acme", "amount_cents": 4900, "idempotency_key": key}
    call = {"type": "function", "function": {"name": "create_charge", "arguments": arguments}}
    return [{"role": "assistant", "content": "", "tool_calls": [call]},
            {"role": "tool", "content": "An error occurred while running the tool."},
            {"role": "assistant", "content": "The charge could not be made."},
            {"role": "user", "content": "Try again."}]


def keys(conversation: list[dict[str, object]]) -> Counter[str]:
    prompt = tokenizer.apply_chat_template(conversation, tools=[create_charge], add_generation_prompt=True,
                                           enable_thinking=False, return_tensors="pt", return_dict=True)["input_ids"]
    # All samples share the prompt, so it is evaluated once.
    with torch.no_grad():
        read = model(input_ids=prompt[:, :-1], use_cache=True).past_key_values
    read.batch_repeat_interleave(TIMES)
    asked = prompt.repeat(TIMES, 1)
    samples = model.generate(input_ids=asked, attention_mask=torch.ones_like(asked), past_key_values=read,
                             do_sample=True, max_new_tokens=80, pad_token_id=tokenizer.eos_token_id)
    texts = tokenizer.batch_decode(samples[:, prompt.shape[1]:], skip_special_tokens=True)
    found = (re.search(r'"idempotency_key": *"([^"]+)"', text) for text in texts)
    return Counter(key[1] if key else "no key" for key in found)


tokenizer = AutoTokenizer.from_pretrained(NAME)
model = AutoModelForCausalLM.from_pretrained(NAME, dtype=torch.float32)
set_seed(1)
task = [{"role": "user", "content": "Charge acme $49.00 for invoice 42."}]
fresh = keys(task)
usual = fresh.most_common(1)[0][0]
again = keys(task + failed_call(usual))
print(f"{NAME}, asked {TIMES} times in fresh conversations: {len(fresh)} keys: {dict(fresh.most_common())}")
print(f"Asked {TIMES} times to try again, after a call with {usual}: {dict(again.most_common())}")
