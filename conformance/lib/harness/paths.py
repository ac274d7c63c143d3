"""The programs under test and the cache directory; the same defaults as in `lib/env.sh`."""
import os
from pathlib import Path

CONFORMANCE = Path(__file__).resolve().parents[2]
TARGET = Path(os.environ.get("CARGO_TARGET_DIR", CONFORMANCE.parent / "target"))
CACHE = Path(os.environ.get("HEADWATER_CACHE", Path.home() / ".cache/headwater"))
HEADWATER = os.environ.get("HEADWATER_BINARY", str(TARGET / "release/headwater"))
KAFKA_LIBS = Path(os.environ.get("KAFKA_LIBS", CACHE / "kafka-4.3.1/libs"))
