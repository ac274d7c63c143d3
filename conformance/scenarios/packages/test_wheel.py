"""Runs in an environment that has only the wheel and pytest, and is not on PATH."""
import json
import subprocess
import sys
import urllib.request

import pytest
from headwater import Broker, HeadwaterError


@pytest.mark.parametrize("value", ["tea", "café"])
def test_each_test_gets_an_empty_topic(headwater, kafka_topic, value):
    headwater.run("produce", kafka_topic, stdin=value)
    assert headwater.run("consume", kafka_topic).split() == [value]


def test_the_registry_responds(schema_registry_url):
    assert json.load(urllib.request.urlopen(f"{schema_registry_url}/subjects")) == []


@pytest.mark.headwater(faults=["produce:100%:POLICY_VIOLATION"])
def test_a_marker_starts_a_broker_with_faults(headwater, headwater_session, bootstrap_servers, kafka_topic):
    assert bootstrap_servers != headwater_session.bootstrap_servers
    with pytest.raises(HeadwaterError, match="(?i)policy"):
        headwater.run("produce", kafka_topic, stdin="tea")
    assert headwater.injected_faults() == {"produce:100%:POLICY_VIOLATION": 1}


def test_a_failed_start_names_its_cause():
    with pytest.raises(HeadwaterError, match="num.partitions"):
        Broker(settings={"num.partitions": "many"})


def test_the_module_runs_the_binary():
    assert subprocess.check_output([sys.executable, "-m", "headwater", "--version"]).startswith(b"headwater ")
