"""A private PostgreSQL cluster and a PgBouncer on loopback. `.ci/starter` puts their programs on the PATH."""

import os
import pwd
import shutil
import signal
import socket
import subprocess
import tempfile
import threading
import time
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

import psycopg

# Both servers refuse to run as root.
NOBODY = pwd.getpwnam("nobody")
ACCOUNT = {"user": NOBODY.pw_uid, "group": NOBODY.pw_gid, "extra_groups": []} if os.geteuid() == 0 else {}
# `once` must be right even if the server loses recent commits by default, and hides concurrent ones.
SETTINGS = ["synchronous_commit=off", "wal_writer_delay=10s", "default_transaction_isolation=repeatable read"]


class Cluster:
    def __init__(self, stack):
        self.stack = stack
        self.folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="once-cluster-")))
        if ACCOUNT:
            shutil.chown(self.folder, NOBODY.pw_uid, NOBODY.pw_gid)
        self.log = stack.enter_context((self.folder / "log").open("a"))
        self.port = self.reserve_port()
        self.url = f"postgresql://test@127.0.0.1:{self.port}/postgres"
        options = ["--username=test", "--auth=trust", "--no-sync", "--no-locale", "--encoding=UTF8"]
        assert self.spawn("initdb", *options, "data").wait() == 0, self.output()
        self.start()

    def reserve_port(self):
        """A bound socket that does not listen refuses connections, and keeps other tests from getting its port."""
        holder = self.stack.enter_context(socket.socket())
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        holder.bind(("127.0.0.1", 0))
        return holder.getsockname()[1]

    def spawn(self, *command, stop=signal.SIGKILL):
        """SIGKILL is the default because a shell's background job ignores SIGQUIT unless it installs a handler."""
        process = subprocess.Popen(command, cwd=self.folder, stdout=self.log, stderr=self.log, **ACCOUNT)
        self.stack.callback(process.wait)
        self.stack.callback(process.send_signal, stop)
        return process

    def output(self):
        return (self.folder / "log").read_text()

    def wait_for(self, url, process):
        """Returns whether the server accepts connections, or False if it has exited."""
        deadline = time.monotonic() + 120
        while process.poll() is None:
            with suppress(psycopg.OperationalError), psycopg.connect(url):
                return True
            assert time.monotonic() < deadline, self.output()
            time.sleep(0.05)
        return False

    def start(self):
        settings = [*SETTINGS, f"port={self.port}", "listen_addresses=127.0.0.1", "unix_socket_directories="]
        # A killed process keeps its writes in the page cache, so the disk need not be flushed.
        options = [f"--{setting}" for setting in [*settings, "fsync=off", "shared_buffers=8MB"]]
        # After a kill, the server refuses to start until the last old process has gone.
        for _ in range(100):
            # On SIGQUIT, PostgreSQL shuts down at once, but still ends its children and frees its shared memory.
            self.server = self.spawn("postgres", "-D", "data", *options, stop=signal.SIGQUIT)
            if self.wait_for(self.url, self.server):
                return
            time.sleep(0.1)
        raise AssertionError(self.output())

    def freeze(self):
        """Stops the server's first process, so that it starts no other. Returns the IDs of the others."""
        self.server.send_signal(signal.SIGSTOP)
        os.waitpid(self.server.pid, os.WUNTRACED)
        return [int(id) for id in Path(f"/proc/{self.server.pid}/task/{self.server.pid}/children").read_text().split()]

    def kill(self):
        """Kills every process of the server, so that none can write its buffers."""
        for child in self.freeze():
            os.kill(child, signal.SIGKILL)
        self.server.kill()
        self.server.wait()

    @contextmanager
    def frozen(self):
        """Connections stay open, but nothing answers."""
        children = self.freeze()
        try:
            for child in children:
                os.kill(child, signal.SIGSTOP)
            yield
        finally:
            for process in [*children, self.server.pid]:
                os.kill(process, signal.SIGCONT)

    @contextmanager
    def without_standby(self):
        """Every synchronous commit waits for a standby that does not exist."""

        def require(names):
            self.query(f"ALTER SYSTEM SET synchronous_standby_names = '{names}'")
            self.query("SELECT pg_reload_conf()")

        require("absent")
        # The setting takes effect when a background process has read it.
        while self.commits_at_once():
            time.sleep(0.05)
        try:
            yield
        finally:
            require("")

    def commits_at_once(self):
        with psycopg.connect(self.url, autocommit=True) as connection:
            warnings = []
            connection.add_notice_handler(lambda notice: warnings.append(notice.message_primary))
            connection.execute("SET synchronous_commit = on")
            timer = threading.Timer(1, connection.cancel)
            timer.start()
            with suppress(psycopg.errors.QueryCanceled):
                connection.execute("SELECT pg_logical_emit_message(true, 'test', '')")
            timer.cancel()
            timer.join()
        return not any("synchronous replication" in text for text in warnings)

    def start_pgbouncer(self):
        """Returns the URL of a PgBouncer in transaction mode, which resets a connection after every transaction."""
        port = self.reserve_port()
        (self.folder / "pgbouncer.ini").write_text(f"""
[databases]
postgres = host=127.0.0.1 port={self.port} user=test
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = {port}
unix_socket_dir =
auth_type = any
pool_mode = transaction
default_pool_size = 3
server_round_robin = 1
server_reset_query_always = 1
""")
        url = f"postgresql://test@127.0.0.1:{port}/postgres"
        assert self.wait_for(url, self.spawn("pgbouncer", "pgbouncer.ini")), self.output()
        return url

    def query(self, sql):
        with psycopg.connect(self.url, autocommit=True) as connection:
            cursor = connection.execute(sql)
            return cursor.fetchall() if cursor.description else None


@contextmanager
def private_cluster():
    with ExitStack() as stack:
        yield Cluster(stack)
