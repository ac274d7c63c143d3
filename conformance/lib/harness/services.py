"""`headwater services` as a process in front of any cluster, and requests to it."""
import json
import urllib.error
import urllib.request
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from harness.ports import free_port
from harness.paths import HEADWATER
from harness.processes import Process
from harness.results import eventually, must

# The services are on the loopback interface, whatever proxy the environment names.
OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))


class Services(Process):
    """One service, named alone, so that it responds at the root. The port stays the same over restarts."""

    def __init__(self, name: str, bootstrap: str, directory: Path, settings: Mapping[str, str] | None = None) -> None:
        self.port = free_port()
        super().__init__(directory / f"{name}-{self.port}.log")
        self.url, config = f"http://127.0.0.1:{self.port}", self.log.with_suffix(".properties")
        settings = {"headwater.services.dir": str(self.log.with_suffix(".services")), **(settings or {})}
        config.write_text("".join(f"{setting}={value}\n" for setting, value in settings.items()))
        self.command = [HEADWATER, "services", name, "--bootstrap-server", bootstrap, "--listen", f"127.0.0.1:{self.port}", "--config", str(config)]

    def start(self) -> None:
        def healthy() -> None:
            self.must_run()
            must(self.request("GET", "/health")[0] == 200, f"{self} is not healthy")
        self.spawn(self.command)
        eventually(healthy, 60, every=0.01)

    def request(self, method: str, path: str, body: object = None) -> tuple[int, Any]:
        """The status and the body, parsed if it is JSON. Raises OSError if there is no response."""
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(self.url + path, data, {"Content-Type": "application/json"}, method=method)
        try:
            response = OPENER.open(request, timeout=60)
        except urllib.error.HTTPError as error:
            response = error
        with response:
            text = response.read().decode()
            return response.status, json.loads(text) if "json" in response.headers.get_content_type() else text
