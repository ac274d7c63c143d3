"""The two nodes that take turns on one directory, each with the same server.properties."""
import glob
import os
import re
import subprocess
from pathlib import Path

from harness.broker import Broker
from harness.paths import CONFORMANCE
from harness.ports import free_port
from harness.processes import Process
from harness.server import CLASS_PATH, JAVA, format_command, server_command, wait_ready

HERE = os.path.dirname(os.path.abspath(__file__))


class SelectedKafka(Broker):
    """A broker of the release that KAFKA_RELEASE names."""

    def launcher(self) -> list[str]:
        script, *arguments = super().launcher()
        release = os.environ.get("KAFKA_RELEASE", "4.3")
        return [script if release == "4.3" else str(CONFORMANCE / f"lib/start-kafka-{release}"), *arguments]


class Nodes:
    """One directory with its configuration, and whoever runs on it."""

    def __init__(self, directory, quorum, log_dirs=1, options=()):
        self.directory, self.quorum = directory, quorum
        self.log_dirs = [os.path.join(directory, name) for name in ["data", "data-b", "data-c"][:log_dirs]]
        self.config = os.path.join(directory, "server.properties")
        self.port, controller = free_port(), free_port()
        self.bootstrap = f"127.0.0.1:{self.port}"
        voters = {"static": f"controller.quorum.voters=1@127.0.0.1:{controller}",
                  "standalone": f"controller.quorum.bootstrap.servers=127.0.0.1:{controller}"}
        os.makedirs(directory)
        lines = [
            "process.roles=broker,controller", "node.id=1", voters[quorum], "controller.listener.names=CONTROLLER",
            f"listeners=PLAINTEXT://127.0.0.1:{self.port},CONTROLLER://127.0.0.1:{controller}",
            f"log.dirs={','.join(self.log_dirs)}", "offsets.topic.replication.factor=1", "offsets.topic.num.partitions=2",
            "transaction.state.log.replication.factor=1", "transaction.state.log.min.isr=1",
            "transaction.state.log.num.partitions=2", "share.coordinator.state.topic.replication.factor=1",
            "share.coordinator.state.topic.min.isr=1", "share.coordinator.state.topic.num.partitions=2",
            "group.initial.rebalance.delay.ms=0", "log.retention.ms=-1", *options]
        with open(self.config, "w") as file:
            file.write("\n".join([*lines, ""]))
        self.running = self.process = None

    def format(self, features=()):
        command = format_command("apache", self.config)
        command += ["--standalone"] if self.quorum == "standalone" else []
        for feature in features:
            command += ["--feature", feature]
        subprocess.run(command, check=True, capture_output=True)

    def start_apache(self):
        """The reference's own launcher, which finds the configuration and the formatted directory there."""
        self.running = SelectedKafka("apache", self.directory, self.port)
        self.running.start()
        self.process = self.running.pid

    def tool(self, name, *arguments):
        """One of the reference's command line tools; gives its output."""
        done = subprocess.run([*JAVA, *CLASS_PATH, name, "--bootstrap-server", self.bootstrap, *arguments],
                              capture_output=True, text=True, errors="replace", timeout=120)
        if done.returncode:
            raise AssertionError(f"{name} {arguments}: {done.stdout} {done.stderr}")
        return done.stdout

    def headwater_command(self, *overrides):
        command = server_command("headwater", self.config)
        return command + [word for pair in overrides for word in ["--override", pair]]

    def start_headwater(self, *overrides):
        self.running = Process(Path(self.directory, "headwater.log"))
        self.running.spawn(self.headwater_command(*overrides))
        self.process = self.running.pid
        Path(self.directory, "pid").write_text(str(self.process))
        wait_ready(self.running, self.port, 30)

    def stop(self):
        """SIGTERM; the directory must be left as after a clean stop."""
        self.running.stop()
        os.remove(os.path.join(self.directory, "pid"))
        if not all(os.path.exists(os.path.join(data, ".kafka_cleanshutdown")) for data in self.log_dirs):
            raise AssertionError("no mark of a clean stop")

    def kill(self):
        """kill -9, in the middle of whatever it does."""
        self.running.kill()
        os.remove(os.path.join(self.directory, "pid"))

    def complaints(self, name):
        """What a log file says of damage, or in level ERROR."""
        with open(os.path.join(self.directory, name), errors="replace") as file:
            bad = re.compile(r"\b(ERROR|FATAL)\b|[Cc]orrupt|Exception")
            return [line.strip()[:300] for line in file if bad.search(line)]

    def dump_log(self):
        """What kafka-dump-log finds wrong in all files of the directory, each kind with its decoder."""
        files = sorted(file for data in self.log_dirs for file in glob.glob(os.path.join(data, "*", "*")) if "-stray/" not in file)
        kinds = {"metadata": [], "other": []}
        for file in files:
            if file.endswith((".log", ".index", ".timeindex", ".txnindex", ".snapshot", ".checkpoint")):
                kinds["metadata" if "__cluster_metadata" in file else "other"].append(file)
        wrong, seen = [], 0
        for kind, decoder in [("metadata", ["--cluster-metadata-decoder"]), ("other", ["--deep-iteration"])]:
            found = subprocess.run([*JAVA, *CLASS_PATH, "org.apache.kafka.tools.DumpLogSegments", *decoder, "--files",
                                    ",".join(kinds[kind])], capture_output=True, text=True)
            if found.returncode:
                wrong.append(f"{kind}: exit code {found.returncode}: {found.stderr[-500:]}")
            bad = re.compile(r"isvalid: false|[Mm]ismatch|[Ff]ound timestamp|is not valid|[Cc]orrupt|trailing|Exception|"
                             r"Invalid|out of order|not found")
            wrong += [f"{kind}: {line[:300]}" for line in found.stdout.splitlines() if bad.search(line)]
            wrong += [f"{kind}: {line[:300]}" for line in found.stderr.splitlines() if "Exception" in line]
            seen += found.stdout.count("baseOffset: ")
        return wrong, seen
