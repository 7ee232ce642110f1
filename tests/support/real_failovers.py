"""Takes clusters of real servers through two failovers, and saves one log per node.

In each scenario the first leader is killed and restarted, and the second one is stopped gracefully. Every listener is
bound to 127.0.0.1: the defaults of ZooKeeper and Redis Sentinel would listen on all interfaces.
"""

import json
import os
import shutil
import signal
import socket
import subprocess
import tempfile
import time
from contextlib import ExitStack, closing, contextmanager, suppress
from http.client import HTTPConnection, HTTPException
from pathlib import Path

HOST = "127.0.0.1"
NODES = ("n1", "n2", "n3")
ZOOKEEPER_JARS = [Path("/usr/share/java", f"{name}.jar") for name in ("zookeeper", "slf4j-log4j12", "log4j-1.2")]
POSTGRESQL = next(Path("/usr/lib/postgresql").glob("*/bin/initdb"), None)
_TIMEOUT = 180  # seconds for each stage of a scenario


class Servers:
    """The processes of one scenario. `data` is a temporary directory."""

    def __init__(self, logs, data):
        self.data = data
        self._logs = logs
        self._commands = {}
        self._processes = {}

    def start(self, name, *command, **options):
        """Start a server, or restart it if no command is given. Only the logs of `NODES` are kept."""
        command, options = self._commands.setdefault(name, (command, options))
        with ((self._logs if name in NODES else self.data) / f"{name}.log").open("ab") as log:
            self._processes[name] = subprocess.Popen(command, stdout=log, stderr=log, cwd=self.data, **options)

    def stop(self, name, signal_number=signal.SIGTERM):
        process = self._processes.pop(name)
        process.send_signal(signal_number)
        try:
            process.wait(60)
        finally:
            process.kill()

    def stop_all(self, keep=()):
        with ExitStack() as stack:
            for name in self._processes:
                if name not in keep:
                    stack.callback(self.stop, name)


@contextmanager
def _servers(logs):
    with tempfile.TemporaryDirectory() as data:
        servers = Servers(logs, Path(data))
        try:
            yield servers
        finally:
            servers.stop_all()


def _ports(*uses):
    """Return a free port for each node and use."""
    with ExitStack() as stack:
        return {
            (node, use): stack.enter_context(socket.create_server((HOST, 0))).getsockname()[1]
            for node in NODES
            for use in uses
        }


def _wait_for(condition):
    deadline = time.monotonic() + _TIMEOUT
    while time.monotonic() < deadline:
        with suppress(OSError, HTTPException, ValueError, KeyError):
            if result := condition():
                return result
        time.sleep(0.5)
    raise TimeoutError("the cluster did not settle")


def _http(port, path, body=None):
    with closing(HTTPConnection(HOST, port, timeout=5)) as connection:
        connection.request("GET" if body is None else "POST", path, body)
        return json.load(connection.getresponse())


def _tcp(port, command):
    with socket.create_connection((HOST, port), timeout=5) as connection:
        connection.sendall(command.encode())
        return connection.recv(65536).decode()  # callers retry, should a reply come in pieces


def _fail_over_twice(servers, leads, kill=None):
    """Return the last leader.

    `leads(node)` says whether a node leads, and raises or returns None while the node is not ready.
    """

    def leader_of(nodes):
        roles = {node: leads(node) for node in nodes}
        leaders = [node for node in nodes if roles[node]]
        return leaders[0] if len(leaders) == 1 and None not in roles.values() else None

    first = _wait_for(lambda: leader_of(NODES))
    servers.stop(first, signal.SIGKILL)
    if kill:
        kill(first)
    _wait_for(lambda: leader_of([node for node in NODES if node != first]))
    servers.start(first)
    second = _wait_for(lambda: leader_of(NODES))
    servers.stop(second)
    return _wait_for(lambda: leader_of([node for node in NODES if node != second]))


def _start_etcd(servers, name, client_port, peer_ports, *options):
    peers = {member: f"http://{HOST}:{port}" for member, port in peer_ports.items()}
    servers.start(
        name,
        "etcd",
        f"--name={name}",
        f"--data-dir={name}.etcd",
        f"--listen-client-urls=http://{HOST}:{client_port}",
        f"--advertise-client-urls=http://{HOST}:{client_port}",
        f"--listen-peer-urls={peers[name]}",
        f"--initial-advertise-peer-urls={peers[name]}",
        "--initial-cluster=" + ",".join(map("=".join, peers.items())),
        *options,
    )


def etcd(logs):
    """One member logs in the default layout of its version, and the others in JSON."""
    ports = _ports("client", "peer")

    def leads(node):
        status = _http(ports[node, "client"], "/v3/maintenance/status", "{}")
        return status["leader"] == status["header"]["member_id"]

    with _servers(logs) as servers:
        for node in NODES:
            options = () if node == NODES[0] else ("--logger=zap",)
            _start_etcd(servers, node, ports[node, "client"], {peer: ports[peer, "peer"] for peer in NODES}, *options)
        _fail_over_twice(servers, leads)


def zookeeper(logs):
    """The JVM is started directly, because zkServer.sh would open a JMX port."""
    ports = _ports("client", "quorum", "election")
    members = [f"server.{node[1:]}={HOST}:{ports[node, 'quorum']}:{ports[node, 'election']}" for node in NODES]

    def leads(node):
        status = _tcp(ports[node, "client"], "srvr")
        return "Mode: leader" in status if "Mode: " in status else None

    with _servers(logs) as servers:
        for node in NODES:
            (servers.data / node).mkdir()
            (servers.data / node / "myid").write_text(node[1:])
            settings = [
                *("tickTime=1000", "initLimit=30", "syncLimit=10", f"dataDir={servers.data / node}"),
                *(f"clientPortAddress={HOST}", f"clientPort={ports[node, 'client']}"),
                *("admin.enableServer=false", "quorumListenOnAllIPs=false"),
            ]
            (servers.data / f"{node}.cfg").write_text("\n".join([*settings, *members]))
            servers.start(
                node,
                *("java", "-Xmx128m", "-XX:TieredStopAtLevel=1", "-Djava.net.preferIPv4Stack=true"),
                *(
                    "-Dzookeeper.root.logger=INFO,CONSOLE",
                    "-cp",
                    ":".join(map(str, ["/etc/zookeeper/conf", *ZOOKEEPER_JARS])),
                ),
                *("org.apache.zookeeper.server.quorum.QuorumPeerMain", f"./{node}.cfg"),
            )
        _fail_over_twice(servers, leads)


def redis_sentinel(logs):
    """The nodes are the sentinels, which elect one of themselves to replace each failed master."""
    ports = _ports("redis", "sentinel")
    first_port = ports[NODES[0], "redis"]

    def ask(node, use, command):
        return _tcp(ports[node, use], f"{command}\r\n")

    def settled_master(running):
        """Return the master, if it replicates to all running servers and all sentinels know it and each other."""
        for node in running:
            is_master = ask(node, "redis", "INFO replication").count("state=online") == len(running) - 1
            expected = f"status=ok,address={HOST}:{ports[node, 'redis']},slaves=2,sentinels=3"
            if is_master and all(expected in ask(sentinel, "sentinel", "INFO sentinel") for sentinel in NODES):
                return node
        return None

    with _servers(logs) as servers:
        for node in NODES:
            replica = () if node == NODES[0] else ("--replicaof", HOST, str(first_port))
            servers.start(
                f"redis-{node}",
                *("redis-server", "--bind", HOST, "--port", str(ports[node, "redis"]), "--save", ""),
                *("--dbfilename", f"{node}.rdb", "--repl-diskless-sync-delay", "0", *replica),
            )
        for node in NODES:
            settings = [
                *(f"bind {HOST}", f"port {ports[node, 'sentinel']}", f"sentinel monitor main {HOST} {first_port} 2"),
                *("sentinel down-after-milliseconds main 2000", "sentinel failover-timeout main 5000"),
            ]
            (servers.data / f"{node}.conf").write_text("\n".join(settings) + "\n")
            servers.start(node, "redis-server", f"{node}.conf", "--sentinel")
        running = list(NODES)
        for signal_number in (signal.SIGKILL, signal.SIGTERM):
            master = _wait_for(lambda: settled_master(running))
            servers.stop(f"redis-{master}", signal_number)
            running.remove(master)
        _wait_for(lambda: settled_master(running))


def patroni(logs):
    """Patroni keeps its leader key in a single etcd member. PostgreSQL refuses to run as root."""
    ports = _ports("rest", "postgresql", "client", "peer")
    store_port = ports[NODES[0], "client"]
    user = {"user": "postgres", "group": "postgres", "extra_groups": []} if os.geteuid() == 0 else {}

    def leads(node):
        status = _http(ports[node, "rest"], "/patroni")
        members = _http(ports[node, "rest"], "/cluster")["members"]
        if status["state"] != "running" or status.get("cluster_unlocked"):
            return None
        if status["role"] in ("master", "primary"):
            return True
        return False if all(member.get("lag", 0) == 0 for member in members) else None

    def recent_lines(node):
        return [line for line in (logs / f"{node}.log").read_text("utf-8").splitlines() if " INFO: " in line][-3:]

    def kill_postgresql(node):
        with suppress(FileNotFoundError, ProcessLookupError):
            os.kill(int((servers.data / node / "postmaster.pid").read_text().split()[0]), signal.SIGQUIT)

    with _servers(logs) as servers:
        if user:
            shutil.chown(servers.data, "postgres")
        _start_etcd(servers, "store", store_port, {"store": ports[NODES[0], "peer"]})
        _wait_for(lambda: _http(store_port, "/health"))
        for node in NODES:
            rest, database = (f"{HOST}:{ports[node, use]}" for use in ("rest", "postgresql"))
            access = [f"host {name} all {HOST}/32 trust" for name in ("all", "replication")]
            settings = {
                "scope": "main",
                "name": node,
                "restapi": {"listen": rest, "connect_address": rest},
                "etcd3": {"host": f"{HOST}:{store_port}"},
                "watchdog": {"mode": "off"},
                "bootstrap": {"dcs": {"ttl": 20, "loop_wait": 2, "retry_timeout": 8}, "initdb": ["no-sync"]},
                "postgresql": {
                    "listen": database,
                    "connect_address": database,
                    "data_dir": str(servers.data / node),
                    "bin_dir": str(POSTGRESQL.parent),
                    "pgpass": str(servers.data / f"{node}.pgpass"),
                    "pg_hba": access,
                    "authentication": {"superuser": {"username": "admin"}, "replication": {"username": "copier"}},
                    "parameters": {"unix_socket_directories": "", "shared_buffers": "16MB", "fsync": "off"},
                },
            }
            (servers.data / f"{node}.yml").write_text(json.dumps(settings))
            servers.start(node, shutil.which("patroni"), f"{node}.yml", env={"PATH": os.defpath, "LC_ALL": "C"}, **user)
        last = _fail_over_twice(servers, leads, kill_postgresql)
        # A member that outlived the leader would begin a third failover, and the logs would end in the middle of it.
        servers.stop_all(keep=(last, "store"))
        _wait_for(lambda: all("the leader with the lock" in line for line in recent_lines(last)))
