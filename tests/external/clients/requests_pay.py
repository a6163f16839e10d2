"""Pays once with requests and urllib3's Retry. The first argument is the mode:

default  Retry(total=3), which does not retry non-idempotent methods such as POST
post     also retries POST
key      the same, with a stable idempotency key
"""

import os
import sys

import requests
from requests.adapters import HTTPAdapter
from urllib3.util import Retry

mode = sys.argv[1]
methods = {} if mode == "default" else {"allowed_methods": None}
retry = Retry(total=3, backoff_factor=0.1, status_forcelist=[429, 500, 502, 503, 504], **methods)
session = requests.Session()
session.trust_env = False
session.mount("http://", HTTPAdapter(max_retries=retry))
headers = {"Idempotency-Key": "order-7"} if mode == "key" else {}
try:
    response = session.post(
        os.environ["RETRYSCOPE_URL"] + "/charges",
        json={"customer": "acme", "amountCents": 4900},
        headers=headers,
        timeout=1.5,
    )
    response.raise_for_status()
except requests.RequestException as error:
    print(type(error).__name__, file=sys.stderr)
    sys.exit(1)
