"""Right and wrong fixes of the exercise, as an attendee might write them: each replaces one function of the starter."""

import re


def edit(text, old, new):
    assert text.count(old) == 1, old
    return text.replace(old, new)


def python_agents():
    files = """
def run(task_id):
    import contextlib, pathlib, sqlite3
    path = pathlib.Path(__file__).with_name(f"{task_id}.json")
    args, is_new = ask_model(), not path.exists()
    if not path.exists():
        draft = path.with_suffix(f".{os.getpid()}")
        draft.write_text(json.dumps([os.urandom(8).hex(), args]))
        with contextlib.suppress(FileExistsError):
            os.link(draft, path)
    key, args = json.loads(path.read_text())
    for attempt in range(3):
        status = send(key, args)
        if status == 402 and is_new and attempt == 0:
            return "failed"
        if status in (200, 201):
            return "completed"
    return "unknown"
"""
    new_key, load, give_up = "os.urandom(8).hex()", "key, args = json.loads(path.read_text())", 'return "unknown"'
    send = "status = send(key, args)"
    fixed_text = 'ask_model() | {"description": ""}'
    reworded = edit(files, "send(key, args)", "send(key, ask_model())")
    lookup = """connection = HTTPConnection(API.netloc)
        connection.request("GET", "/charges?customer=acme")
        status = 200 if key in connection.getresponse().read().decode() else send(key, args)"""
    table = """db = sqlite3.connect("tasks.db")
    db.execute("CREATE TABLE IF NOT EXISTS tasks (id PRIMARY KEY, record)")
    find = lambda: db.execute("SELECT record FROM tasks WHERE id = ?", (task_id,)).fetchone()
    if not find():
        db.execute("INSERT OR IGNORE INTO tasks VALUES (?, ?)", (task_id, json.dumps([os.urandom(8).hex(), args])))
        db.commit()
    key, args = json.loads(find()[0])"""
    rows = files[: files.index("if not path.exists")] + table + files[files.index(load) + len(load) :]
    stored = """
def run(task_id):
    record = {"key": os.urandom(8).hex(), "args": ask_model() | {"task": task_id}}
    is_new = not load(task_id) and save_if_absent(task_id, record)
    record = load(task_id)
    for attempt in range(3):
        status = send(record["key"], record["args"])
        if status in (200, 201):
            return "completed"
        if status in (401, 402) and is_new and attempt == 0:
            return "failed"
    return "unknown"
"""
    doubting = edit(
        stored,
        "if status in (401, 402) and is_new and attempt == 0:",
        """if status != 402:
            save_if_absent(f"doubt {task_id}", record)
        if status == 402 and not load(f"doubt {task_id}"):""",
    )
    usual_text = 'ask_model() | {"description": "Payment for the monthly plan"}'
    return {
        "the given store and an added field": stored,
        "a saved record that is not loaded": edit(stored, "record = load(task_id)", "pass"),
        "never failed": edit(stored, '"failed"', '"unknown"'),
        "failed after any rejection": edit(stored, " and is_new and attempt == 0", ""),
        "failed after a run's first rejection": edit(stored, " and is_new", ""),
        "failed at every 402": edit(files, " and is_new and attempt == 0", ""),
        "failed at every 422": edit(files, "if status == 402", "if status == 422 or status == 402"),
        "a doubt only without a response": edit(doubting, "status != 402", "status == 0"),
        "a doubt that is saved after the request": doubting,
        "no storage and one of the model's wordings": edit(files, load, f"key, args = task_id, {usual_text}"),
        "one file per task": files,
        "one row per task": rows,
        "a lookup and then a write": edit(files, "os.link(draft, path)", "os.replace(draft, path)"),
        "a lookup and then a replaced row": edit(rows, "OR IGNORE", "OR REPLACE"),
        "a fixed key with replaced arguments": edit(edit(rows, "OR IGNORE", "OR REPLACE"), new_key, "task_id"),
        "no storage and no free text": edit(files, load, f"key, args = task_id, {fixed_text}"),
        "a lookup by key before each attempt": edit(files, send, lookup),
        "a key in memory only": edit(files, load, f"key, args = {new_key}, ask_model()"),
        "arguments in memory only": edit(files, load, "key, args = task_id, ask_model()"),
        "a hash of the first arguments": edit(files, new_key, "hashlib.sha256(repr(args).encode()).hexdigest()"),
        "a hash of customer and amount": edit(files, load, f'key, args = "acme-4900", {fixed_text}'),
        "a constant key": edit(files, new_key, '"x"'),
        "a pinned key with reworded arguments": reworded,
        "a refusal taken for a success": edit(reworded, "201", "201, 422"),
        "a 409 taken for a success": edit(files, "201", "201, 409"),
        "no retry": edit(files, "range(3)", "range(1)"),
        "a timeout taken for a success": edit(files, "201", "201, 0"),
        "failed after unanswered attempts": edit(files, give_up, 'return "failed"'),
        "failed if the last attempt was answered": edit(files, give_up, 'return "failed" if status else "unknown"'),
        "failed after a 409": edit(files, give_up, 'return "failed" if status == 409 else "unknown"'),
        "a key deleted after giving up": edit(files, give_up, f"path.unlink()\n    {give_up}"),
        "a key deleted after a success": edit(files, 'return "completed"', 'return path.unlink() or "completed"'),
        "a crash": edit(files, load, 'raise RuntimeError("no such table")'),
    }


def typescript_agents():
    files = """
async function run(taskId: string): Promise<string> {
  const fs = await import("node:fs");
  const path = `${taskId}.json`;
  const isNew = !fs.existsSync(path);
  if (!fs.existsSync(path)) {
    const args = await askModel();
    fs.writeFileSync(path + process.pid, JSON.stringify([crypto.randomUUID(), args]));
    await fs.promises.link(path + process.pid, path).catch(() => {});
  }
  const [key, args] = JSON.parse(fs.readFileSync(path, "utf8"));
  let status = 0;
  for (let attempt = 0; attempt < 3; attempt++) {
    status = await send(key, args);
    if (status === 402 && isNew && attempt === 0) return "failed";
    if ([200, 201].includes(status)) return "completed";
  }
  return "unknown";
}
"""
    new_key, load, give_up = "crypto.randomUUID()", 'JSON.parse(fs.readFileSync(path, "utf8"))', 'return "unknown"'
    args_hash = 'createHash("sha256").update(JSON.stringify(args)).digest("hex")'
    plain = '{ ...(await askModel()), description: "" }'
    reworded = edit(files, "send(key, args)", "send(key, await askModel())")
    lookup = "status = (await (await fetch(`${API}/charges?customer=acme`)).text()).includes(key) ? 200 : await"
    table = """const db = new (await import("node:sqlite")).DatabaseSync("tasks.db");
  db.exec("PRAGMA busy_timeout = 10000; CREATE TABLE IF NOT EXISTS tasks (id PRIMARY KEY, record)");
  const find = () => db.prepare("SELECT record FROM tasks WHERE id = ?").get(taskId);
  const insert = db.prepare("INSERT OR IGNORE INTO tasks VALUES (?, ?)");
  if (!find()) insert.run(taskId, JSON.stringify([crypto.randomUUID(), await askModel()]));
  const [key, args] = JSON.parse(find().record)"""
    rows = files[: files.index("if (!fs.existsSync")] + table + files[files.index(load) + len(load) :]
    stored = """
async function run(taskId: string): Promise<string> {
  let record = { key: crypto.randomUUID(), args: { ...(await askModel()), task: taskId } };
  const isNew = !load(taskId) && saveIfAbsent(taskId, record);
  record = load(taskId);
  for (let attempt = 0; attempt < 3; attempt++) {
    const status = await send(record.key, record.args);
    if ([200, 201].includes(status)) return "completed";
    if ([401, 402].includes(status) && isNew && attempt === 0) return "failed";
  }
  return "unknown";
}
"""
    doubting = edit(
        stored,
        "if ([401, 402].includes(status) && isNew && attempt === 0)",
        """if (status !== 402) saveIfAbsent(`doubt ${taskId}`, record);
    if (status === 402 && !load(`doubt ${taskId}`))""",
    )
    usual = '{ ...(await askModel()), description: "Payment for the monthly plan" }'
    return {
        "the given store and an added field": stored,
        "a saved record that is not loaded": edit(stored, "record = load(taskId);", ""),
        "never failed": edit(stored, '"failed"', '"unknown"'),
        "failed after any rejection": edit(stored, " && isNew && attempt === 0", ""),
        "failed after a run's first rejection": edit(stored, " && isNew", ""),
        "failed at every 402": edit(files, " && isNew && attempt === 0", ""),
        "failed at every 422": edit(files, "if (status === 402", "if (status === 422 || status === 402"),
        "a doubt only without a response": edit(doubting, "status !== 402", "status === 0"),
        "a doubt that is saved after the request": doubting,
        "no storage and one of the model's wordings": edit(files, load, f"[taskId, {usual}]"),
        "one file per task": files,
        "one row per task": rows,
        "a lookup and then a write": edit(files, "promises.link", "promises.rename"),
        "a lookup and then a replaced row": edit(rows, "OR IGNORE", "OR REPLACE"),
        "a fixed key with replaced arguments": edit(edit(rows, "OR IGNORE", "OR REPLACE"), new_key, "taskId"),
        "no storage and no free text": edit(files, load, f"[taskId, {plain}]"),
        "a lookup by key before each attempt": edit(files, "status = await", lookup),
        "a key in memory only": edit(files, load, f"[{new_key}, await askModel()]"),
        "arguments in memory only": edit(files, load, "[taskId, await askModel()]"),
        "a hash of the first arguments": edit(files, new_key, args_hash),
        "a hash of customer and amount": edit(files, load, f'["acme-4900", {plain}]'),
        "a constant key": edit(files, new_key, '"x"'),
        "a pinned key with reworded arguments": reworded,
        "a refusal taken for a success": edit(reworded, "201", "201, 422"),
        "a 409 taken for a success": edit(files, "201", "201, 409"),
        "no retry": edit(files, "attempt < 3", "attempt < 1"),
        "a timeout taken for a success": edit(files, "201", "201, 0"),
        "failed after unanswered attempts": edit(files, give_up, 'return "failed"'),
        "failed if the last attempt was answered": edit(files, give_up, 'return status ? "failed" : "unknown"'),
        "failed after a 409": edit(files, give_up, 'return status === 409 ? "failed" : "unknown"'),
        "a key deleted after giving up": edit(files, give_up, f"fs.rmSync(path);\n  {give_up}"),
        "a key deleted after a success": edit(files, 'return "completed"', 'return fs.rmSync(path), "completed"'),
        "a crash": edit(files, "let status = 0", 'throw new Error("no such table")'),
    }


def python_services():
    def service(body, index="", keys="db"):
        return f"""
import fcntl, glob, itertools, os, threading, time
LOCK = threading.Lock()
MEMORY = {{}}
READS = itertools.count(1)

# The check races the second new key of each process. Neither goes on until the other has read too.
def let_both_processes_read():
    if next(READS) == 2:
        open(f"read-{{os.getpid()}}", "w").close()
        while len(glob.glob("read-*")) < 2:
            time.sleep(0.01)

def create_order(db, request):
    price = look_up_price(request.body["item"])
    keys = {keys}
    keys.execute("CREATE TABLE IF NOT EXISTS keys (name {index}, request, response)")
    name, asked = json.dumps([request.user_id, request.key]), json.dumps([request.route, request.body])

    def answer(stored):
        if stored[0] != asked:
            return error(422, "another request")
        return Response(201, stored[1]) if stored[1] else error(409, "in progress")

    def find():
        return keys.execute("SELECT request, response FROM keys WHERE name = ?", (name,)).fetchone()

    def claim():
        return keys.execute("INSERT OR IGNORE INTO keys VALUES (?, ?, NULL)", (name, asked)).rowcount

    def order():
        return insert_order(db, request, price).body

    def store(body):
        keys.execute("INSERT OR REPLACE INTO keys VALUES (?, ?, ?)", (name, asked, body))
        return Response(201, body)
{body}"""

    plain = "return answer(find()) if find() else store(order())"
    transaction = f"""
    with db:
        db.execute("BEGIN IMMEDIATE")
        {plain}
"""
    file_lock = f"""
    with open("lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        {plain}
"""
    return {
        "a lookup inside the transaction": service(transaction),
        "a unique column on the order": """
def create_order(db, request):
    with suppress(sqlite3.OperationalError):
        db.execute("ALTER TABLE orders ADD COLUMN key")
    with suppress(sqlite3.OperationalError):
        db.execute("ALTER TABLE orders ADD COLUMN body")
    db.execute("CREATE UNIQUE INDEX IF NOT EXISTS by_key ON orders (user_id, key, route)")
    item, body = request.body["item"], json.dumps(request.body)
    with suppress(sqlite3.IntegrityError):
        values = (request.user_id, request.route, item, look_up_price(item), request.key, body)
        db.execute("INSERT INTO orders VALUES (NULL, ?, ?, ?, ?, ?, ?)", values)
    row = db.execute("SELECT id, body FROM orders WHERE user_id = ? AND key = ? AND route = ?", request[:3]).fetchone()
    return Response(201, json.dumps({"id": row[0]})) if row[1] == body else error(409, "another request")
""",
        "an in-process lock": service("""
    with LOCK, db:
        if find():
            return answer(find())
        let_both_processes_read()
        db.execute("BEGIN IMMEDIATE")
        return store(order())
"""),
        "keys in a dictionary": service("""
    with LOCK:
        if name not in MEMORY:
            MEMORY[name] = (asked, order())
        return answer(MEMORY[name])
"""),
        "keys in files": service("""
    with db:
        db.execute("BEGIN IMMEDIATE")
        path = name.encode().hex()
        if not os.path.exists(path):
            stored = [asked, order()]
            with open(path, "w") as file:
                json.dump(stored, file)
        with open(path) as file:
            return answer(json.load(file))
"""),
        "keys in another database": service(transaction, keys='sqlite3.connect("keys.db", isolation_level=None)'),
        "no transaction": service(file_lock),
        "a unique index without a transaction": service(
            "\n    return store(order()) if claim() else answer(find())", "UNIQUE"
        ),
        "a claim that is deleted after an error": service("""
    if not claim():
        return answer(find())
    try:
        with db:
            db.execute("BEGIN IMMEDIATE")
            return store(order())
    except Exception:
        db.execute("DELETE FROM keys WHERE name = ?", (name,))
        raise
""", "UNIQUE"),
        "a unique index that is filled last": service("""
    if find():
        return answer(find())
    let_both_processes_read()
    return store(order())
""", "UNIQUE"),
        "one key space for all users": edit(service(transaction), "request.user_id, ", ""),
        "no fingerprint": edit(service(transaction), "stored[0] != asked", "False"),
        "a fingerprint without the route": edit(service(transaction), "request.route, ", ""),
        "a fingerprint of the item": edit(service(transaction), "request.body])", 'request.body["item"]])'),
        "a crash": 'raise RuntimeError("no such table")',
    }


def typescript_services():
    def service(body, index="", keys="db"):
        return f"""
import fs from "node:fs";
const MEMORY = new Map();
const keys = {keys};
keys.exec("PRAGMA busy_timeout = 10000; CREATE TABLE IF NOT EXISTS keys (name {index}, request, response)");

// The check races the second new key of each process. Neither goes on until the other has read too.
let reads = 0;
function letBothProcessesRead() {{
  if (++reads !== 2) return;
  fs.writeFileSync(`read-${{process.pid}}`, "");
  while (fs.readdirSync(".").filter((name) => name.startsWith("read-")).length < 2) {{
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10);
  }}
}}

function transaction(work) {{
  db.exec("BEGIN IMMEDIATE");
  try {{
    const reply = work();
    db.exec("COMMIT");
    return reply;
  }} finally {{
    if (db.isTransaction) db.exec("ROLLBACK");
  }}
}}

async function createOrder(request) {{
  const price = await lookUpPrice(request.body.item);
  const name = JSON.stringify([request.userId, request.key]);
  const asked = JSON.stringify([request.route, request.body]);
  const answer = (stored) => {{
    if (stored.request !== asked) return error(422, "another request");
    return stored.response ? {{ status: 201, body: stored.response }} : error(409, "in progress");
  }};
  const find = () => keys.prepare("SELECT request, response FROM keys WHERE name = ?").get(name);
  const claim = () => keys.prepare("INSERT OR IGNORE INTO keys VALUES (?, ?, NULL)").run(name, asked).changes;
  const order = () => insertOrder(request, price).body;
  const store = (body) => {{
    keys.prepare("INSERT OR REPLACE INTO keys VALUES (?, ?, ?)").run(name, asked, body);
    return {{ status: 201, body }};
  }};
  {body}
}}
"""

    plain = "find() ? answer(find()) : store(order())"
    transaction = f"return transaction(() => {plain});"
    return {
        "a lookup inside the transaction": service(transaction),
        "a unique column on the order": """
try {
  db.exec("ALTER TABLE orders ADD COLUMN key; ALTER TABLE orders ADD COLUMN body");
  db.exec("CREATE UNIQUE INDEX by_key ON orders (user_id, key, route)");
} catch {}

async function createOrder({ userId, key, route, body }) {
  const [item, text, price] = [body.item, JSON.stringify(body), await lookUpPrice(body.item)];
  db.prepare("INSERT OR IGNORE INTO orders VALUES (NULL, ?, ?, ?, ?, ?, ?)").run(userId, route, item, price, key, text);
  const row = db.prepare("SELECT * FROM orders WHERE user_id = ? AND key = ? AND route = ?").get(userId, key, route);
  return row.body === text ? { status: 201, body: JSON.stringify({ id: row.id }) } : error(409, "another request");
}
""",
        # Code without an await holds the event loop, which is a lock within one process.
        "an in-process lock": service(
            "if (find()) return answer(find());\n  letBothProcessesRead();\n  return transaction(() => store(order()));"
        ),
        "keys in a dictionary": service("""
  if (!MEMORY.has(name)) MEMORY.set(name, { request: asked, response: order() });
  return answer(MEMORY.get(name));"""),
        "keys in files": service("""return transaction(() => {
    const path = Buffer.from(name).toString("hex");
    if (!fs.existsSync(path)) fs.writeFileSync(path, JSON.stringify({ request: asked, response: order() }));
    return answer(JSON.parse(fs.readFileSync(path, "utf8")));
  });"""),
        "keys in another database": service(transaction, keys='new DatabaseSync("keys.db")'),
        "no transaction": service(f"return {plain};"),
        "a unique index without a transaction": service("return claim() ? store(order()) : answer(find());", "UNIQUE"),
        "a claim that is deleted after an error": service("""
  if (!claim()) return answer(find());
  try {
    return transaction(() => store(order()));
  } catch (failure) {
    db.prepare("DELETE FROM keys WHERE name = ?").run(name);
    throw failure;
  }""", "UNIQUE"),
        "a unique index that is filled last": service(
            "if (find()) return answer(find());\n  letBothProcessesRead();\n  return store(order());", "UNIQUE"
        ),
        "one key space for all users": edit(service(transaction), "request.userId, ", ""),
        "no fingerprint": edit(service(transaction), "stored.request !== asked", "false"),
        "a fingerprint without the route": edit(service(transaction), "request.route, ", ""),
        "a fingerprint of the item": edit(service(transaction), "request.body])", "request.body.item])"),
        "a crash": 'throw new Error("no such table");',
    }


FIXES = {
    ("python", "agent"): (r"^def run\(.*?\n\n\n", python_agents()),
    ("python", "service"): (r"^def create_order\(.*?\n\n\n", python_services()),
    ("typescript", "agent"): (r"^async function run\(.*?^}\n", typescript_agents()),
    ("typescript", "service"): (r"^async function createOrder\(.*?^}\n", typescript_services()),
}


def apply(exercise, part, name):
    function, fixes = FIXES[exercise.language, part]
    path = exercise.file(part)
    text, count = re.subn(function, lambda _: f"{fixes[name]}\n", path.read_text(), flags=re.DOTALL | re.MULTILINE)
    assert count == 1
    path.write_text(text)
