"""The connector settings that the guides show."""
import json
import re

from harness.paths import CONFORMANCE


def example(page: str, connector_class: str) -> dict[str, str]:
    text = (CONFORMANCE.parent / "docs/connectors" / page).read_text()
    configs = [json.loads(block)["config"] for block in re.findall(r"```json\n(.*?)```", text, re.DOTALL)]
    [config] = [it for it in configs if it["connector.class"] == connector_class]
    return dict(config)
