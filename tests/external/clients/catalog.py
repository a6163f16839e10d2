"""The clients that table.py measures, with their commands and settings."""

import json
import os
import re
import subprocess
import sys
from dataclasses import dataclass
from importlib.metadata import version
from pathlib import Path

HERE = Path(__file__).parent
JARS = HERE / "debian/usr/share/java"
CHECKOUTS = [["node", f"{HERE}/checkout.mjs"], [sys.executable, f"{HERE}/checkout.py"]]


@dataclass
class SingleRun:
    """A client that runs under one fault. `options` are extra lab options."""

    client: str
    settings: str
    command: list[str]
    fault: str = "lost-ack"
    options: tuple[str, ...] = ()


@dataclass
class Client:
    """A client that runs under every fault. `modes` maps its last argument to a description."""

    name: str
    command: list[str]
    modes: dict[str, str]


def search(pattern: str, text: str) -> str:
    return re.findall(pattern, text)[0]


def program_version(*command: str) -> str:
    output = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=True).stdout
    return search(r"(?:Chromium|jdk|java|curl|version|nginx)[ /]([0-9.]+)", output)


def major_version(program: str) -> str:
    return program_version(program, "--version").split(".")[0]


def npm_version(package: str) -> str:
    return json.loads((HERE / "node_modules" / package / "package.json").read_text())["version"]


def crate_version(name: str) -> str:
    return search(rf'name = "{name}"\nversion = "([^"]+)"', (HERE / "reqwest/Cargo.lock").read_text())


def curl_name() -> str:
    return f"curl {program_version('curl', '--version')}"


def cloud_sdks() -> list[SingleRun]:
    script = [sys.executable, f"{HERE}/sdks.py"]
    return [
        SingleRun(f"{package} {version(package)}", f"`{call}`", [*script, sdk], options=("--any-path",))
        for sdk, package, call in [
            ("aws", "boto3", "lambda.invoke()"),
            ("slack", "slack_sdk", "chat_postMessage()"),
            ("openai", "openai", "chat.completions.create()"),
            ("anthropic", "anthropic", "messages.create()"),
        ]
    ]


def single_calls() -> list[SingleRun]:
    """Clients whose calling code makes one call and never retries."""
    chromium = f"Chromium {major_version(os.environ['CHROMIUM'])}"
    java = f"Java {major_version('java')}, `HttpURLConnection`"
    okhttp = f"OkHttp {search(r'okhttp-([0-9.]+)[.]jar', ' '.join(os.listdir(JARS)))}"
    axios = f"axios {npm_version('axios')} with axios-retry {npm_version('axios-retry')}"
    haproxy = f"HAProxy {program_version('haproxy', '-v')} as a reverse proxy"
    nginx = f"nginx {program_version('nginx', '-v')} as a reverse proxy"
    pay = ["-cp", str(HERE), "Pay"]
    proxy = f"{HERE}/via-proxy"
    order = """'{"customer":"acme","amountCents":4900}'"""
    curl = f'curl "$RETRYSCOPE_URL/charges" --next --fail --data {order} "$RETRYSCOPE_URL/charges"'
    no_retry = "-Dsun.net.http.retryPost=false"
    retry = "retry-on all-retryable-errors"
    except_post = "http-request disable-l7-retry if METH_POST"
    next_upstream = "proxy_next_upstream error timeout non_idempotent;"
    return [
        SingleRun(chromium, "one click on a form's submit button", ["node", f"{HERE}/click.mjs"]),
        SingleRun(java, "defaults", ["java", *pay]),
        SingleRun(java, f"`{no_retry}`", ["java", no_retry, *pay]),
        SingleRun(java, "defaults, with a stable key", ["java", *pay, "order-7"]),
        SingleRun(okhttp, "defaults, one POST after a GET", ["java", "-cp", f"{HERE}:{JARS}/*", "OkPay"]),
        SingleRun(curl_name(), "one POST after a GET, no `--retry`", ["sh", "-c", curl]),
        SingleRun(axios, "defaults", ["node", f"{HERE}/axios.mjs"]),
        SingleRun(haproxy, f"`{retry}`", [proxy, "haproxy", retry]),
        SingleRun(haproxy, f"the same, and `{except_post}`", [proxy, "haproxy", f"{retry}\n{except_post}"]),
        SingleRun(nginx, "defaults", [proxy, "nginx", ""]),
        SingleRun(nginx, f"`{next_upstream}`", [proxy, "nginx", next_upstream]),
        *cloud_sdks(),
    ]


def single_tasks() -> list[SingleRun]:
    """Frameworks and queues that run a step which pays once."""
    langchain = f"LangChain {version('langchain')}"
    langgraph = f"LangGraph {version('langgraph')}"
    temporal = f"Temporal, SDK {version('temporalio')}"
    celery = f"Celery {version('celery')} with Redis"
    bullmq = f"BullMQ {npm_version('bullmq')} with Redis"
    framework = [sys.executable, f"{HERE}/frameworks.py"]
    workflow = [sys.executable, f"{HERE}/workflow.py"]
    celery_job = [f"{HERE}/with-redis", sys.executable, f"{HERE}/celery_pay.py"]
    bullmq_job = [f"{HERE}/with-redis", "node", f"{HERE}/bullmq.cjs"]
    return [
        SingleRun(langchain, "an agent with `ToolRetryMiddleware()`", [*framework, "langchain"]),
        SingleRun(langchain, "the same, with `tool_call_id` as the key", [*framework, "langchain", "keyed"]),
        SingleRun(langgraph, "a node with `RetryPolicy()`", [*framework, "langgraph"]),
        SingleRun(langgraph, "a node that pays, then calls `interrupt()`; no fault", [*framework, "approval"], "none"),
        SingleRun(temporal, "an activity with defaults", workflow),
        SingleRun(temporal, "the same, with the run and activity ids as the key", [*workflow, "keyed"]),
        SingleRun(celery, "`task_acks_late`, a task that outlasts `visibility_timeout`; no fault", celery_job, "none"),
        SingleRun(celery, "the same, with the task's `id` as the key", [*celery_job, "keyed"], "none"),
        SingleRun(bullmq, "a worker that dies after paying", bullmq_job, "none"),
    ]


def clients() -> list[Client]:
    callers = {"caller": "SDK retries off; the caller retries once", "pinned": "the same caller, with a stable key"}
    keyed = {"plain": "no key", "key": "with a stable key"}
    return [
        Client(f"stripe-node {npm_version('stripe')}", ["node", f"{HERE}/stripe.mjs"], {"sdk": "defaults", **callers}),
        Client(
            f"stripe-python {version('stripe')}",
            [sys.executable, f"{HERE}/stripe_pay.py"],
            {"default": "StripeClient defaults", "sdk": "max_network_retries=2", **callers},
        ),
        Client(
            f"requests {version('requests')} with urllib3 {version('urllib3')}",
            [sys.executable, f"{HERE}/requests_pay.py"],
            {"default": "Retry(total=3)", "post": "the same, retrying POST", "key": "the same, with a stable key"},
        ),
        Client(f"{curl_name()} --retry 3", [f"{HERE}/curl"], keyed),
        Client(
            f"reqwest {crate_version('reqwest')} with reqwest-retry {crate_version('reqwest-retry')}",
            [f"{HERE}/reqwest/pay"],
            keyed,
        ),
    ]
