"""Runs the commands of the pages and compares what they print with what the page shows.

usage: pages.py [--release COMMIT] [PAGE…]

A page is read from its top to its end as one person would type it:

- In a block fenced as `sh` each line is a command. In one fenced as `console` a command begins with `$ ` (continued after `\\` and inside quotes), and
  the lines up to the next one are its output, both streams together. Each has to end with 0. Other blocks are not run.
- A command that ends with `# fails` has to fail. A block inside an HTML comment runs too: it waits for something without being shown.
- A block whose fence names a file, as in "```python broker.py", is written to that file.
- A node in the foreground keeps its terminal; the next command is typed into another one. At the end of the page such a node gets
  Ctrl-C and has to end with 0.
- A page that starts no node assumes one: it gets a node with the topic `orders`, and Kafka's tools on its PATH.
- A page with a comment that begins "Runs only with" needs a server, and runs only if it is named.
- `…` stands for any text, or, alone on a line, for any lines. What is different each time (`CHANGING`) is not compared.

The examples of the pages on views are run by view_examples.py.

Then links between all pages of the repository, the Compose file of the page on containers, and the table of APIs against what a node tells.

With `--release`, the pages are those of that commit, and only their commands are checked. See manual.py.
"""
import argparse
import codecs
import difflib
import fcntl
import json
import os
import pathlib
import pty
import re
import shutil
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import termios
import threading
import time

from manual import VIEW_PAGES, Manual

ROOT = pathlib.Path(__file__).resolve().parents[3]
BINARY = pathlib.Path(os.environ["HEADWATER_BINARY"])
PATIENCE_S = 90
# Wide enough for the tables of the pages.
COLUMNS = 160
MARK = "the-command-has-ended"
# Ids, times and ports, with what is compared in their place, and what the pages leave out.
CHANGING = [
    (r"\x1b\[[\d;]*m", ""),
    # A progress line that has been erased.
    (r"(?m)^.*\x1b\[2K", ""),
    (r"(cluster(?: id)? +)[\w-]{22}", r"\1ID"),
    (r"\b1\d{12}\b", "TIME"),
    (r"(CONTROLLER://127\.0\.0\.1:)\d+", r"\1PORT"),
    (r"\b(took_ms=|crc: )\d+", r"\1N"),
    (r"(?m)^\d{4}-\d\d-\d\dT[\d:.]+Z +", ""),
    # The pages show a release build.
    (r"(?m)^This build is not optimized\..*\n", ""),
    # Kafka's advice, which its consumer prints each time.
    (r"(?m)^The consumer rebalance protocol \(KIP-848\).*\n", ""),
]
# `headwater status` shows figures: only its words are compared. A machine that is nearly full or busy also gets warnings.
FIGURES = [(r"(?m)^  warning (.* has \d+ % free|the threads for connections are \d+ % busy|.* its state in time\.)\n", ""),
           (", with warnings", ""),
           (r"[█░#.]{5,}", "BAR"), (r"\d[\d.,]*", "N"), (r"\b[KMGT]?i?B\b", "B"), (r" +", " ")]
# What bash says of jobs, in a terminal or without one.
JOBS = re.compile(r"^(\[\d+\][-+ ].*|\[\d+\] \d+|.*: line \d+: +\d+ (Killed|Terminated).*)\n", re.MULTILINE)
# Builds and tests are suites of their own.
CARGO = f"""#!/bin/bash
case "$*" in
  "run -- "*) shift 2; exec "{BINARY}" "$@" ;;
  "run --release -- "*) shift 3; exec "{BINARY}" "$@" ;;
  "install --locked --path "*) grep -q '^name = "headwater"$' "$4/Cargo.toml" && mkdir -p ~/.cargo/bin && ln -s "{BINARY}" ~/.cargo/bin/headwater ;;
  *) echo "conformance/scenarios/docs: no such call of cargo is known: $*"; exit 1 ;;
esac
"""
STARTS_NODE = re.compile(r"(headwater|--) (start|server|demo|run)\b|kafka-server-start")
ASSUMED_NODE = ["headwater start --quiet --topic orders --port-file port &", "until [ -e port ]; do sleep 0.01; done", "headwater tools install ~/.cargo/bin"]

passed, failed = 0, 0


def tell(name, why=None):
    global passed, failed
    if why is None:
        passed += 1
        print(f"ok {name}", flush=True)
    else:
        failed += 1
        print(f"FAIL {name} {why}", flush=True)


def blocks(text):
    """(words behind the fence, lines) of each fenced block."""
    found, inside, lines = [], None, []
    for line in text.splitlines():
        if inside is None and line.startswith("```"):
            inside, lines = line[3:].split(), []
        elif inside is not None and line == "```":
            found.append((inside, lines))
            inside = None
        elif inside is not None:
            lines.append(line)
    return found


def commands(kind, lines):
    """(command, expected output or None) of a block."""
    if kind == "sh":
        return [(line, None) for line in lines if line.strip()]
    found = []
    for line in lines:
        if line.startswith("$ "):
            found.append([line[2:], []])
        elif found and (found[-1][0].endswith("\\") or found[-1][0].count("'") % 2) and not found[-1][1]:
            found[-1][0] += "\n" + line
        elif found:
            found[-1][1].append(line)
    return [(command, "\n".join(output)) for command, output in found]


def settled(text, command):
    """Without what changes each time."""
    text = JOBS.sub("", text + "\n")
    for pattern, instead in CHANGING + (FIGURES if command.startswith("headwater status") else []):
        text = re.sub(pattern, instead, text)
    return "\n".join(line.rstrip() for line in text.strip("\n").split("\n"))


def shows(expected, output, command):
    """Whether the output is what the page shows."""
    pattern = ""
    for line in settled(expected, command).split("\n"):
        pattern += r"(?:.*\n)*?" if line == "…" else ".*".join(map(re.escape, line.split("…"))) + r"\n"
    return re.fullmatch(pattern, settled(output, command) + "\n") is not None


class Terminal:
    """A shell whose output goes to a terminal."""

    def __init__(self, folder, environment):
        self.screen, inside = pty.openpty()
        fcntl.ioctl(inside, termios.TIOCSWINSZ, struct.pack("HHHH", 50, COLUMNS, 0, 0))
        self.shell = subprocess.Popen(["bash", "--norc"], stdin=subprocess.PIPE, stdout=inside, stderr=inside, cwd=folder, env=environment, start_new_session=True)
        os.close(inside)
        # What it has printed, and where the output of the last command begins.
        self.pieces, self.begin, self.busy = [], 0, False
        threading.Thread(target=self.read, daemon=True).start()

    def read(self):
        decoder = codecs.getincrementaldecoder("utf-8")("replace")
        try:
            while piece := os.read(self.screen, 65536):
                self.pieces.append(decoder.decode(piece).replace("\r", ""))
        except OSError:
            pass  # Nothing has the terminal open any more.

    def look(self):
        """The exit code of the last command, if it has ended, and what was printed since it began."""
        output = "".join(self.pieces[self.begin:])
        ended = re.search(rf"\n{MARK} (\d+)\n", output)
        return (int(ended[1]), output.replace(ended[0], "")) if ended else (None, output)

    def type(self, command, expected):
        """Runs a command; None, or what is wrong."""
        self.begin = len(self.pieces)
        node = re.search(r"(headwater|--) (start|server|demo) ", command + " ") and not re.search(r"&\s*$|--background", command)
        negation = "! " if command.endswith("# fails") else ""
        self.shell.stdin.write(f"{negation}{{ {command}\n}} </dev/null\nprintf '\\n{MARK} %s\\n' $?\n".encode())
        self.shell.stdin.flush()
        # The demo starts all services and waits for their first results.
        end = time.monotonic() + PATIENCE_S * (3 if command.endswith(" demo") else 1)
        while time.monotonic() < end:
            code, output = self.look()
            if code:
                return f"ended with {code}: {output.strip()[-500:]}"
            right = expected is None or shows(expected, output, command)
            if right and (code == 0 or node and re.search("is ready|Kafka Server started", output)):
                self.busy = code is None
                return None
            time.sleep(0.01)
        shown, printed = (settled(text, command).split("\n") for text in (expected or "", output))
        return "printed something else\n" + "\n".join(difflib.unified_diff(shown, printed, "the page", "printed", lineterm="", n=1))

    def interrupt(self):
        """Ctrl-C; None, or what is wrong."""
        os.killpg(self.shell.pid, signal.SIGINT)
        end = time.monotonic() + PATIENCE_S
        while time.monotonic() < end:
            code, output = self.look()
            if code is not None:
                return f"ended with {code}: {output[-500:]}" if code else None
            time.sleep(0.01)
        return "does not end"

    def close(self):
        """All that was started in it ends with it."""
        try:
            os.killpg(self.shell.pid, signal.SIGKILL)
        except ProcessLookupError:
            pass
        self.shell.wait()


def run_page(manual, page):
    """The commands of one page."""
    work = pathlib.Path(tempfile.mkdtemp(prefix="headwater-docs."))
    terminals = []
    try:
        home, tools, folder = work / "home", work / "tools", work / "folder"
        for path in (home, tools, folder):
            path.mkdir()
        (tools / "cargo").write_text(CARGO)
        (tools / "cargo").chmod(0o755)
        # The README begins in a checkout and installs the program itself.
        if page == "README.md":
            folder = ROOT
        else:
            (tools / "headwater").symlink_to(BINARY)
        kept = {name: value for name, value in os.environ.items() if not re.match("HEADWATER|KAFKA(?!_CONNECT_URL)|XDG_|LOG_DIR", name)}
        environment = {**kept, "HOME": str(home), "TMPDIR": str(work), "PATH": f"{home}/.cargo/bin:{tools}:{kept['PATH']}", "HEADWATER_RUN_DIR": str(work / "run"), "LC_ALL": "C.UTF-8", "NO_COLOR": "1"}
        fenced = [block for block in blocks(manual.read(page)) if block[0]]
        if not any(STARTS_NODE.search(line) for words, lines in fenced if words[0] in ("sh", "console") for line in lines):
            fenced.insert(0, (["sh"], ASSUMED_NODE))
        for (kind, *file), lines in fenced:
            if file:
                (folder / file[0]).write_text("\n".join(lines) + "\n")
            for command, expected in commands(kind, lines) if kind in ("sh", "console") and not file else []:
                name = f"{page}: {command.splitlines()[0]}"
                if not terminals or terminals[-1].busy:
                    terminals.append(Terminal(folder, environment))
                why = terminals[-1].type(command, manual.expected_output(page, expected))
                tell(name, why)
                if why:
                    return
        for difference in manual.unused_differences(page):
            tell(f"{page}: an allowed difference", f"matches no output: {difference.shown}")
        for terminal in terminals:
            if terminal.busy:
                tell(f"{page}: Ctrl-C", terminal.interrupt())
    finally:
        for terminal in terminals:
            terminal.close()
        shutil.rmtree(work, ignore_errors=True)


def anchor(heading):
    """The name that a heading gets in a link."""
    words = re.sub(r"\[([^]]*)\]\([^)]*\)", r"\1", heading.strip().lower())
    return re.sub(r"[^\w\- ]", "", words).replace(" ", "-")


def links():
    """Links between the pages of the repository."""
    listed = subprocess.run(["git", "ls-files", "-co", "--exclude-standard", "*.md"], cwd=ROOT, capture_output=True, text=True, check=True)
    pages = {path: (ROOT / path).read_text() for path in listed.stdout.splitlines() if (ROOT / path).exists()}
    plain = {path: re.sub(r"(?ms)^```.*?^```$", "", text) for path, text in pages.items()}
    anchors = {path: {anchor(found) for found in re.findall(r"(?m)^#+ (.+)$", text)} for path, text in plain.items()}
    wrong = []
    for path, text in plain.items():
        for target in re.findall(r"\]\(([^)\s]+)\)", re.sub(r"`[^`\n]*`", "", text)):
            if re.match(r"\w+:", target):
                continue
            file, _, part = target.partition("#")
            place = os.path.normpath(os.path.join(os.path.dirname(path), file)) if file else path
            if not (ROOT / place).exists() or part and part not in anchors.get(place, ()):
                wrong.append(f"{path}: {target}")
    tell("links", "; ".join(wrong) or None)
    indexed = {f"{directory}/{target}" for directory in ("docs", "docs/decisions") for target in re.findall(r"\(([\w/-]+\.md)\)", pages[f"{directory}/README.md"])}
    there = {path for path in pages if path.startswith("docs/")} - {"docs/README.md"}
    tell("the index names every page", ", ".join(sorted(there - indexed)) or None)


def compose():
    """The Compose file in docs/deploy/containers.md, against the one that the container tests start."""
    [shown] = [lines for words, lines in blocks((ROOT / "docs/deploy/containers.md").read_text()) if words == ["yaml"]]
    tested = (ROOT / "packaging/container/compose.yaml").read_text().splitlines()
    missing = [line for line in tested if re.match(" +KAFKA_(?!CLUSTERS)", line) and line not in shown]
    tell("the Compose file", "; ".join(line.strip() for line in [*missing, *(line for line in shown if line not in tested)]) or None)


def apis():
    """The table of APIs in docs/reference/compatibility.md, against a node."""
    rows = re.findall(r"(?m)^\| (\w+) \| (\d+)(?:–(\d+))?(?: \||, advertised from (\d+))", (ROOT / "docs/reference/compatibility.md").read_text())
    written = {name: (int(advertised or least), int(most or least)) for name, least, most, advertised in rows}
    with tempfile.TemporaryDirectory(prefix="headwater-docs.") as folder:
        port = pathlib.Path(folder, "port")
        node = subprocess.Popen([BINARY, "start", "--data", f"{folder}/data", "--listen", "127.0.0.1:0", "--port-file", port, "--quiet"])
        try:
            end = time.monotonic() + PATIENCE_S
            while not port.exists():
                if node.poll() is not None or time.monotonic() > end:
                    return tell("apis", "the node does not start")
                time.sleep(0.01)
            server = f"127.0.0.1:{port.read_text().strip()}"
            asked = subprocess.run([BINARY, "kafka-broker-api-versions", "--bootstrap-server", server, "--format", "json"], capture_output=True, check=True)
        finally:
            node.terminate()
            node.wait()
    served = {api["name"]: (api["minVersion"], api["maxVersion"]) for api in json.loads(asked.stdout)[0]["apis"] if api["minVersion"] is not None}
    different = sorted(name for name in served.keys() | written.keys() if served.get(name) != written.get(name))
    tell("apis", "; ".join(f"{name}: served {served.get(name)}, written {written.get(name)}" for name in different) or None)


def loopback_up():
    """A new network has its loopback down."""
    get_flags, set_flags, up = 0x8913, 0x8914, 1
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as asks:
        name, flags = struct.unpack("16sH", fcntl.ioctl(asks, get_flags, struct.pack("16sH14x", b"lo", 0))[:18])
        fcntl.ioctl(asks, set_flags, struct.pack("16sH14x", name, flags | up))


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--release", default="", metavar="COMMIT")
    parser.add_argument("--inside", help=argparse.SUPPRESS)
    parser.add_argument("pages", nargs="*")
    options = parser.parse_args()
    manual = Manual(ROOT, options.release)
    if options.inside:
        loopback_up()
        run_page(manual, options.inside)
        sys.exit(min(failed, 100))
    asked = options.pages
    if not asked and not options.release:
        links()
        compose()
        apis()
    alone = ["unshare", "--map-root-user", "--net"]
    if subprocess.run([*alone, "true"], capture_output=True).returncode:
        print("SKIPPED: the manual's commands need user and network namespaces", flush=True)
        asked = None
    pages = [page for page in manual.pages() if "<!-- Runs only with" not in manual.read(page)]
    for page in [] if asked is None else asked or pages:
        if any(words and words[0] in ("sh", "console") for words, _ in blocks(manual.read(page))):
            ran = subprocess.run([*alone, sys.executable, __file__, "--release", options.release, "--inside", page], stdout=subprocess.PIPE, text=True)
            print(ran.stdout, end="", flush=True)
            count(ran)
    if set(VIEW_PAGES) & set(options.pages or pages):
        examples = pathlib.Path(__file__).with_name("view_examples.py")
        ran = subprocess.run([sys.executable, examples, "--release", options.release], stdout=subprocess.PIPE, text=True)
        print(re.sub(r"(?m)^\d+ passed, .*\n", "", ran.stdout), end="", flush=True)
        count(ran)
    print(f"{passed} passed, {failed} failed")
    sys.exit(1 if failed else 0)


def count(ran):
    """Adds what a page's own process has told."""
    global passed, failed
    passed += len(re.findall("(?m)^ok ", ran.stdout))
    wrong = len(re.findall("(?m)^FAIL ", ran.stdout))
    failed += wrong or (ran.returncode != 0)


if __name__ == "__main__":
    main()
