"""What our tools draw on a terminal, and what they print as JSON, against the node at $BOOTSTRAP.

    screens.py PROGRAM FOLDER [PART]     FOLDER/*.txt: a screen each; UPDATE=1 writes them

A screen is what a tool draws on a terminal of 100 columns without colours; what is another in each run is masked. Each tool is also run on
narrow terminals (nothing may be wider), with colours, with NO_COLOR, and into a pipe with --format json, whose shape docs/reference/command-line.md tells.
"""
import fcntl
import json
import os
import pty
import re
import shutil
import struct
import subprocess
import sys
import tempfile
import termios

PROGRAM, FOLDER = sys.argv[1], sys.argv[2]
PART = sys.argv[3] if len(sys.argv) > 3 else ""
BOOTSTRAP = os.environ["BOOTSTRAP"]
DIRECTORY = os.environ["BROKER_DIR"]
TOPIC, OTHER, GROUP = "screen-orders", "screen-a-topic-with-a-rather-long-name-of-many-words", "screen-readers"
ESCAPE = re.compile(r"\x1b\[[0-9;]*m")
MASKS = [(r"\b[\w-]{22}\b(?=\s|$)", "ID"), (re.escape(BOOTSTRAP), "BROKER"), (r"/\S+/data", "DIRECTORY"), (r"\bBROKER\s+\(1\)", "BROKER (1)")]
# What stands there is another in each run (ports, times, what was written so far) or becomes more with the requests and features that there are.
WITHOUT_SCREEN = ["broker-api-versions", "cluster-endpoints", "features", "quorum-status", "quorum-replication", "storage-info"]
# Names that are to be copied stay whole, and so does what is said besides a table; without members there is none.
WITHOUT_WIDTH = ["topics-list", "consumer-groups-delete-offsets", "quorum-status", "storage-info", "feature-dependencies"]
WITHOUT_TABLE = ["topics-list", "consumer-groups-members", "reassignments", "cluster-id", "quorum-status", "storage-info", "feature-dependencies"]
# Their numbers grow while one looks.
GROWING = ["quorum-status", "quorum-replication"]
failures = []
checks = 0

# name: arguments, and the members that JSON has, as a path with `[]` for an array.
SERVER = ["--bootstrap-server", BOOTSTRAP]
GROUPS = ["kafka-consumer-groups", *SERVER]
SCREENS = {
    "topics-list": (["kafka-topics", *SERVER, "--list", "--exclude-internal", "--topic", "screen-.*"], ["[]"]),
    "topics-describe": (["kafka-topics", *SERVER, "--describe", "--topic", "screen-.*"],
                        ["[].topic", "[].topicId", "[].configs.retention.ms?", "[].partitions[].partition", "[].partitions[].leader",
                         "[].partitions[].replicas[]", "[].partitions[].isr[]"]),
    "configs": (["kafka-configs", *SERVER, "--describe", "--topic", TOPIC],
                ["[].entity", "[].configs[].name", "[].configs[].value", "[].configs[].source", "[].configs[].sensitive"]),
    "get-offsets": (["kafka-get-offsets", *SERVER, "--topic", TOPIC], ["[].topic", "[].partition", "[].offset"]),
    "log-dirs": (["kafka-log-dirs", *SERVER, "--describe", "--topic-list", TOPIC],
                 ["version", "brokers[].broker", "brokers[].logDirs[].logDir", "brokers[].logDirs[].error",
                  "brokers[].logDirs[].partitions[].partition", "brokers[].logDirs[].partitions[].size",
                  "brokers[].logDirs[].partitions[].offsetLag", "brokers[].logDirs[].partitions[].isFuture"]),
    "broker-api-versions": (["kafka-broker-api-versions", *SERVER],
                            ["[].broker", "[].host", "[].port", "[].rack", "[].fenced", "[].error", "[].apis[].key", "[].apis[].name",
                             "[].apis[].minVersion", "[].apis[].maxVersion", "[].apis[].usableVersion"]),
    "groups-list": (["kafka-groups", *SERVER, "--list"], ["[].group", "[].type", "[].protocol"]),
    "consumer-groups-list": ([*GROUPS, "--list"], ["[].group", "[].type", "[].state"]),
    "consumer-groups-offsets": ([*GROUPS, "--describe", "--group", GROUP],
                                ["[].group", "[].state", "[].partitions[].topic", "[].partitions[].partition", "[].partitions[].leaderEpoch",
                                 "[].partitions[].currentOffset", "[].partitions[].logEndOffset", "[].partitions[].lag",
                                 "[].partitions[].consumerId", "[].partitions[].host", "[].partitions[].clientId"]),
    "consumer-groups-members": ([*GROUPS, "--describe", "--group", GROUP, "--members"],
                                ["[].group", "[].state", "[].assignmentEpoch", "[].members"]),
    "consumer-groups-state": ([*GROUPS, "--describe", "--group", GROUP, "--state"],
                              ["[].group", "[].state", "[].coordinator", "[].coordinatorId", "[].assignmentStrategy", "[].groupEpoch",
                               "[].assignmentEpoch", "[].members"]),
    "consumer-groups-reset": ([*GROUPS, "--reset-offsets", "--dry-run", "--to-earliest", "--group", GROUP, "--topic", TOPIC],
                              ["[].group", "[].partitions[].topic", "[].partitions[].partition", "[].partitions[].newOffset"]),
    "consumer-groups-delete-offsets": ([*GROUPS, "--delete-offsets", "--group", GROUP, "--topic", "screen-none"],
                                       ["group", "partitions[].topic", "partitions[].partition", "partitions[].error"]),
    "reassignments": (["kafka-reassign-partitions", *SERVER, "--list"], ["[]"]),
    "cluster-id": (["kafka-cluster", "cluster-id", *SERVER], ["clusterId"]),
    "cluster-endpoints": (["kafka-cluster", "list-endpoints", *SERVER],
                          ["[].id", "[].host", "[].port", "[].rack", "[].fenced", "[].type"]),
    "features": (["kafka-features", *SERVER, "describe"],
                 ["epoch", "features[].feature", "features[].supportedMinVersion", "features[].supportedMaxVersion",
                  "features[].finalizedVersionLevel"]),
    "version-mapping": (["kafka-features", "version-mapping", "--release-version", "4.0"], ["release", "features"]),
    "feature-dependencies": (["kafka-storage", "feature-dependencies", "-f", "eligible.leader.replicas.version=1"],
                             ["[].feature", "[].level", "[].requires"]),
    "quorum-status": (["kafka-metadata-quorum", *SERVER, "describe", "--status"],
                      ["clusterId", "leaderId", "leaderEpoch", "highWatermark", "maxFollowerLag", "maxFollowerLagTimeMs",
                       "currentVoters[].id", "currentObservers"]),
    "quorum-replication": (["kafka-metadata-quorum", *SERVER, "describe", "--replication"],
                           ["[].nodeId", "[].directoryId", "[].logEndOffset", "[].lag", "[].lastFetchTimestamp",
                            "[].lastCaughtUpTimestamp", "[].status"]),
    "storage-info": (["kafka-storage", "info", "--config", f"{DIRECTORY}/screens.properties"],
                     ["logDirs[]", "metadata.clusterId", "metadata.nodeId", "metadata.directoryId", "metadata.version", "problems"]),
}


def run(words, text=""):
    return subprocess.run([PROGRAM, *words], input=text, capture_output=True, text=True, timeout=60)


def screen(words, columns, **environment):
    """What a program writes to a terminal."""
    own, other = pty.openpty()
    fcntl.ioctl(other, termios.TIOCSWINSZ, struct.pack("HHHH", 40, columns, 0, 0))
    clean = {key: value for key, value in os.environ.items() if key not in ("NO_COLOR", "TERM", "COLUMNS")}
    process = subprocess.Popen([PROGRAM, *words], stdin=subprocess.DEVNULL, stdout=other, stderr=subprocess.DEVNULL,
                               env={**clean, "TERM": "xterm", **environment})
    os.close(other)
    parts = []
    while True:
        try:
            part = os.read(own, 65536)
        except OSError:
            break
        if not part:
            break
        parts.append(part)
    process.wait(60)
    os.close(own)
    return b"".join(parts).decode().replace("\r\n", "\n")


def check(name, fine, why):
    global checks
    checks += 1
    if not fine:
        failures.append(name)
        print(f"FAIL {name}: {why}")


def found(value, path):
    """Whether every value along a path has its member. `a.b?` asks for nothing."""
    if not path:
        return True
    if path.endswith("?"):
        return True
    if path.startswith("[]"):
        return isinstance(value, list) and all(found(each, path[2:].lstrip(".")) for each in value)
    name, rest = re.match(r"([^.\[]+)(.*)", path).groups()
    return isinstance(value, dict) and name in value and found(value[name], rest.lstrip("."))


def same(name, one, other):
    """Whether two texts, one written behind the other, say the same."""
    if name in GROWING:
        one, other = (re.sub(r"\d+", "N", re.sub(" +", " ", text)) for text in (one, other))
    return one == other


def look(name, words, shape):
    plain = screen(words, 100, NO_COLOR="1")
    check(f"{name} NO_COLOR", "\x1b" not in plain, "colours in spite of NO_COLOR")
    shown = plain
    for pattern, text in MASKS:
        shown = re.sub(pattern, text, shown)
    if name not in WITHOUT_SCREEN:
        path = os.path.join(FOLDER, f"{name}.txt")
        if os.environ.get("UPDATE"):
            open(path, "w").write(shown)
        expected = open(path).read() if os.path.exists(path) else "(nothing)"
        check(f"{name} screen", shown == expected, f"the screen is another one:\n{shown}--- expected\n{expected}")
    coloured = screen(words, 100)
    check(f"{name} colours", same(name, ESCAPE.sub("", coloured), plain), "colours change what is read")
    check(f"{name} colours", "\x1b[1m" in coloured or name in WITHOUT_TABLE, "no header in bold")
    check(f"{name} dumb", "\x1b" not in screen(words, 100, TERM="dumb"), "colours on a dumb terminal")
    for columns in (40, 72):
        widest = max(map(len, ESCAPE.sub("", screen(words, columns)).splitlines()), default=0)
        check(f"{name} {columns} columns", widest <= columns or name in WITHOUT_WIDTH, f"{widest} columns wide")
    piped = run(words).stdout
    check(f"{name} pipe", same(name, piped, run([*words, "--format", "kafka"]).stdout) and "\x1b" not in piped, "into a pipe it is not Kafka's form")
    text = run([*words, "--format=json"]).stdout
    try:
        value = json.loads(text)
    except ValueError:
        check(f"{name} json", False, f"no JSON: {text}")
        return
    for each in shape:
        check(f"{name} json {each}", found(value, each), f"no {each} in {text}")


def help_of(done):
    """What a tool says of itself, without the number that it makes up for a group of its own."""
    said = [re.sub(r"perf-consumer-\d+\) *", "perf-consumer-N)", text) for text in (done.stdout, done.stderr)]
    return (done.returncode, *said)


def links():
    """Each tool by its two links says what it says by its name."""
    folder = tempfile.mkdtemp(prefix="headwater-links.")
    try:
        for _ in range(2):
            check("install", run(["tools", "install", folder]).returncode == 0, "the links are not made, or not made again")
        names = [line.split()[0] for line in run(["tools", "list"]).stdout.splitlines()]
        found = sorted(os.listdir(folder))
        check("install", found == sorted(names + [f"{name}.sh" for name in names]), f"other links: {found}")
        for name in names:
            said = help_of(run([name, "--help"]))
            check(f"{name} --help", any(said[1:]), "it says nothing")
            for link in (name, f"{name}.sh"):
                done = subprocess.run([os.path.join(folder, link), "--help"], capture_output=True, text=True, timeout=60, stdin=subprocess.DEVNULL)
                check(link, help_of(done) == said, f"{done.returncode} {done.stdout}{done.stderr}")
        own = os.path.join(folder, names[0])
        os.remove(own)
        open(own, "w").close()
        refused = run(["tools", "install", folder])
        check("install", refused.returncode == 1 and os.path.getsize(own) == 0, "a file that is no link is replaced")
    finally:
        shutil.rmtree(folder)


def main():
    with open(f"{DIRECTORY}/screens.properties", "w") as file:
        file.write(f"process.roles=broker,controller\nnode.id=1\nlisteners=PLAINTEXT://:9092,CONTROLLER://:9093\n"
                   f"controller.listener.names=CONTROLLER\ncontroller.quorum.voters=1@localhost:9093\nlog.dirs={DIRECTORY}/data\n")
    for words, text in [
        (["kafka-topics", *SERVER, "--create", "--topic", TOPIC, "--partitions", "3", "--config", "retention.ms=86400000"], ""),
        (["kafka-topics", *SERVER, "--create", "--topic", OTHER], ""),
        (["kafka-console-producer", *SERVER, "--topic", OTHER], "a\nb\nc\n"),
        ([*GROUPS, "--reset-offsets", "--execute", "--to-latest", "--group", GROUP, "--topic", TOPIC, "--topic", OTHER], ""),
    ]:
        done = run(words, text)
        if done.returncode:
            sys.exit(f"{' '.join(words)}: {done.stdout}{done.stderr}")
    for name, (words, shape) in SCREENS.items():
        if PART in name:
            look(name, words, shape)
    if (not PART or PART == "links") and os.path.basename(PROGRAM) == "headwater":
        links()
    print(f"screens: {checks - len(failures)} of {checks} as they should be")
    sys.exit(1 if failures else 0)


main()
