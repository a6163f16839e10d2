"""Lists the payments that need a person, or records a decision. DATABASE_URL names the database of `once`.

Usage: review_payments.py
       review_payments.py OPERATION_ID VERSION completed|failed NOTE

Take the steps under "When the outcome is unknown" in ../solution/README.md.
This script needs a version, so for a payment by hand, call `resolve` directly.
"""

import json
import os
import sys
import time
from typing import Literal, cast

from once import ConflictError, resolve, unresolved

database = os.environ.get("DATABASE_URL")
words = sys.argv[1:]

if database and not words:
    for operation in unresolved(database=database):
        state = "in flight, so list it again later" if operation.in_flight else operation.state
        minutes = (time.time() - operation.opened_at) / 60
        print(f"{operation.id}  version {operation.version}  {state}  first sent {minutes:.0f} min ago")
        print(f"  look up: {', '.join([operation.key, *operation.other_keys])}")
        if operation.other_keys:
            print("  warning: the customer may have paid more than once")
        print(f"  arguments: {json.dumps(operation.args)}")
        print(f"  last result: {json.dumps([operation.reason, operation.response and operation.response.body])}")
        for earlier in operation.decisions:
            print(f"  decided {earlier['outcome']} for {earlier['key']}: {json.dumps(earlier['note'])}")
elif database and len(words) == 4 and words[2] in ("completed", "failed"):
    operation_id, version, decision, note = words
    outcome = cast(Literal["completed", "failed"], decision)
    try:
        operation = resolve(operation_id, outcome, note, version=version, database=database)
    except ConflictError as error:
        sys.exit(f"refused: {error}")
    print(f"{operation.id} is {operation.outcome}")
    if operation.needs_review:
        print("It is still listed, because it was in flight or has changed. Start the review again.")
else:
    sys.exit(__doc__)
