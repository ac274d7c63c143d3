"""Fixtures for pytest. No broker starts until a test requests one."""

from collections.abc import Iterator

import pytest

from . import Broker


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "headwater(topics, faults, settings): give the test its own broker with these options")


@pytest.fixture(scope="session")
def headwater_session() -> Iterator[Broker]:
    """The broker that all tests without a `headwater` marker share."""
    with Broker() as broker:
        yield broker


@pytest.fixture
def headwater(request: pytest.FixtureRequest) -> Iterator[Broker]:
    """The test's broker: its own if it has a `headwater` marker, otherwise the shared one."""
    marker = request.node.get_closest_marker("headwater")
    if marker is None:
        yield request.getfixturevalue("headwater_session")
    else:
        with Broker(*marker.args, **marker.kwargs) as broker:
            yield broker


@pytest.fixture
def bootstrap_servers(headwater: Broker) -> str:
    """The address of the test's broker."""
    return headwater.bootstrap_servers


@pytest.fixture
def schema_registry_url(headwater: Broker) -> str:
    """The URL of that broker's Schema Registry."""
    return headwater.schema_registry_url


@pytest.fixture
def kafka_topic(headwater: Broker) -> str:
    """The name of a new topic with one partition."""
    return headwater.create_topic()
