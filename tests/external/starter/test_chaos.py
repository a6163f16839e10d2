"""Racing workers, killed workers and a killed database. The service counts its effects without asking `once`.

The seed fixes the sequence of faults, but not which worker each one hits. Set ONCE_SEEDS to try more, such as "1 2 3".
"""

import os
import random
import re
import threading
from collections import Counter, defaultdict

import pytest
from stub import stub

# Whether the request takes effect, its status (None closes the connection), and what is killed before the response.
FAULTS = [
    *[(True, 201, None)] * 4,
    (True, None, None),
    (True, 500, None),
    (False, None, None),
    (False, 402, None),
    (False, 429, None),
    (True, 201, "one worker"),
    (True, 201, "every worker"),
    (True, 201, "database"),
    (False, 402, "database"),
]


class Service:
    """Deduplicates by key, except for operations whose ID starts with "keyless"."""

    def __init__(self, seed, kill):
        generator = random.Random(seed)
        self.faults = [fault for _ in range(3) for fault in generator.sample(FAULTS, len(FAULTS))]
        self.kill = kill
        self.lock = threading.Lock()
        self.effects = defaultdict(list)  # The key of each effect, by operation.
        self.arguments = defaultdict(set)  # The wordings that were sent, by key.

    def respond(self, request):
        with self.lock:
            has_effect, status, victim = self.faults.pop() if self.faults else (True, 201, None)
            id = request.path[1:]
            self.arguments[request.key].add(request.body["description"])
            if has_effect and (id.startswith("keyless") or request.key not in self.effects[id]):
                self.effects[id].append(request.key)
            if victim:
                self.kill(victim)
            return status


@pytest.mark.parametrize("seed", os.environ.get("ONCE_SEEDS", "1").split())
@pytest.mark.parametrize("store", ["sqlite", "postgresql"])
def test_no_operation_takes_effect_twice(exercise, start_worker, request, tmp_path, store, seed):
    # This limit only decides how long a call waits for a dead worker before it reports unknown.
    path = exercise.file("solution/once")
    text = re.sub(r"(IN_FLIGHT_MAX_SECONDS = )30", r"\g<1>0.3", path.read_text())
    path.write_text(re.sub(r"(IN_FLIGHT_MAX_MS = )30_000", r"\g<1>300", text))
    cluster = request.getfixturevalue("cluster") if store == "postgresql" else None
    database = cluster.url if cluster else tmp_path / "once.db"
    workers = [start_worker(database, kind) for kind in ("plain", "plain", "pool" if cluster else "plain")]
    generator, kills, killed = random.Random(seed), Counter(), set()

    def kill(victim):
        kills[victim] += 1
        if victim != "database":
            for worker in workers if victim == "every worker" else [generator.choice(workers)]:
                killed.add(worker)
                worker.process.kill()
        elif cluster and cluster.server.poll() is None:
            cluster.kill()

    def race(id):
        for worker in workers:
            worker.submit_once(id, url, has_keys=not id.startswith("keyless"))
        results = [worker.result() for worker in workers]
        for worker, result in zip(workers, results, strict=True):
            assert result is not None or worker in killed, "a worker crashed"
            if result and "error" in result:
                assert cluster and result["error"].startswith("StorageError: this call sent nothing"), result
            elif result:
                reports[id].append(result)

    def restart():
        """Restarts what was killed, and returns whether faults remain."""
        with service.lock:
            while killed:
                worker = killed.pop()
                worker.stop()
                worker.start()
            if cluster and cluster.server.poll() is not None:
                cluster.start()
            return bool(service.faults)

    service, reports, ids = Service(seed, kill), defaultdict(list), []
    with stub(service.respond) as (url, _):
        while restart():
            ids.append(f"{'keyless' if len(ids) % 3 == 2 else 'keyed'}-{len(ids)}")
            race(ids[-1])
            restart()
            race(generator.choice(ids))
        # Without faults, every operation must now finish or wait for a person.
        survivor = start_worker(database)
        final = {id: survivor.once(id, url, has_keys=not id.startswith("keyless")) for id in ids}
    waiting = {each["id"] for each in survivor.run()}

    assert kills == {"one worker": 3, "every worker": 3, "database": 6}
    assert {len(wordings) for wordings in service.arguments.values()} == {1}
    for id in ids:
        effects = service.effects[id]
        assert len(effects) <= 1, id
        assert final[id]["outcome"] == ("unknown" if id in waiting else "completed"), final[id]
        assert id.startswith("keyless") or id not in waiting
        for report in [*reports[id], final[id]]:
            if report["outcome"] == "completed":
                assert effects == [report["key"]], report
            elif report["state"] == "failed":
                assert report["key"] not in effects, report
