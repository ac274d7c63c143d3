"""Where a broker's processor time goes under a load, by `perf`: what bounds a row is read there and not guessed."""
import collections
import os
import re
import shutil
import signal
import subprocess
import tempfile
import time

# A sample in the kernel belongs to the first of these that a frame of its stack matches, one outside to its own function.
KERNEL_PATTERNS = [
    ("switching threads", r"^(__schedule|try_to_wake_up|finish_task_switch|futex_|do_futex|wake_up_q|ep_poll_callback|eventfd_write)"),
    ("the disk's syncs and reads", r"(fdatasync|^ext4_sync_file|^jbd2_|^submit_bio|^do_writepages|^page_cache_ra|^filemap_read_folio)"),
    ("copies into the page cache", r"^(ext4_buffered_write|generic_perform_write|ext4_file_write|\w*sys_pwrite)"),
    ("sockets", r"^(tcp_|inet_|sock_|__sock|skb_|net_rx|splice_|\w*sys_send|\w*sys_recv|__sys_send|unix_)"),
    ("epoll", r"(epoll|^ep_)"),
    ("copies out of the page cache", r"^(filemap_read|\w*sys_pread)"),
]
BROKER_PATTERNS = [
    # Where a system call begins, which is as far as a stack goes whose sample came a moment too early.
    ("the rest of the kernel", r"^(epoll_wait|syscall|__(GI___)?libc_\w+|__(read|write|p?writev?|sendmsg))\b"),
    ("compression", r"(?i)(zstd|lz4|snappy|deflate|inflate|HUF_|FSE_)"),
    ("checksums", r"(?i)crc"),
    ("checks of records", r"headwater_records|varint"),
    ("copies in memory", r"^_*mem(cpy|move|set|cmp)"),
]
KERNEL = [(name, re.compile(pattern)) for name, pattern in KERNEL_PATTERNS]
BROKER = [(name, re.compile(pattern)) for name, pattern in BROKER_PATTERNS]
HERTZ = 997


def works():
    """Whether the system lets `perf` look."""
    if not shutil.which("perf"):
        return False
    tried = subprocess.run(["perf", "record", "-g", "-o", os.devnull, "--", "true"], capture_output=True)
    return tried.returncode == 0


class Profile:
    """Samples a process until the block ends; then `shares` has {what: part of its processor time}."""

    def __init__(self, pid):
        self.pid, self.shares = pid, {}

    def __enter__(self):
        self.file = tempfile.NamedTemporaryFile(prefix="headwater-perf.")
        command = ["perf", "record", "-q", "-g", "-F", str(HERTZ), "-p", str(self.pid), "-o", self.file.name]
        self.process = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        time.sleep(0.5)
        return self

    def __exit__(self, *_):
        self.process.send_signal(signal.SIGINT)
        self.process.wait()
        script = ["perf", "script", "--no-inline", "-F", "ip,sym,dso", "-i", self.file.name]
        text = subprocess.run(script, capture_output=True, text=True, errors="replace").stdout
        counts = collections.Counter(place(sample) for sample in text.split("\n\n") if sample.strip())
        self.shares = {what: count / counts.total() for what, count in counts.most_common()}
        self.file.close()


def place(sample):
    """What one stack was at, its innermost frame first."""
    frames = [line.split(None, 1)[1] for line in sample.strip().splitlines() if len(line.split(None, 1)) == 2]
    kernel = [frame for frame in frames if frame.endswith("([kernel.kallsyms])") or "([vdso])" in frame]
    for name, pattern in KERNEL if kernel else []:
        if any(pattern.search(frame) for frame in kernel):
            return name
    if kernel:
        return "the rest of the kernel"
    leaf = frames[0] if frames else ""
    return next((name for name, pattern in BROKER if pattern.search(leaf)), "the broker's own code")


def words(shares, least=0.08):
    """The large shares."""
    return ", ".join(f"{what} {share:.0%}".replace("%", " %") for what, share in shares.items() if share >= least)
