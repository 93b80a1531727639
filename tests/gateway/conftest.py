"""Fixtures that several test files use.

Environment:
  GANGLION_BINARY          the binary under test (default: the release build, or ganglion on PATH)
  GANGLION_OPENAI_SCHEMA   OpenAI's OpenAPI document as JSON, optionally gzipped
  GANGLION_TEST_SCHEMA     "required" fails without the document; otherwise that is a warning
  GANGLION_NODE_CLIENT     a copy of node/ after `npm install`; without it, that test is skipped
  GANGLION_CLIENTS         the same for clients/
  GANGLION_MODELS          for `-m llm`: the directory that examples/chat/models.py has filled
"""

import os

import pytest

pytest.register_assert_rewrite("network", "wire")

import network  # noqa: E402
import openai_schema  # noqa: E402

from tests.harness.processes import log_tails  # noqa: E402

FIGURES = []


def pytest_configure(config):
    if os.path.isfile(openai_schema.PATH):
        return
    missing = "GANGLION_OPENAI_SCHEMA does not name a file with OpenAI's schema"
    if openai_schema.PATH or os.environ.get("GANGLION_TEST_SCHEMA") == "required":
        raise pytest.UsageError(missing)
    config.issue_config_time_warning(UserWarning(f"replies are not validated: {missing}"), 2)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(call):
    report = yield
    if report.failed and call.when == "call":
        report.sections += [("logs", log_tails(net.directory)) for net in network.RUNNING[-1:]]
    return report


def pytest_terminal_summary(terminalreporter):
    for line in FIGURES:
        terminalreporter.line(line)


@pytest.fixture(scope="session")
def report_figure():
    """Prints a measurement after the tests."""
    return FIGURES.append


@pytest.fixture(scope="session")
def chat_net(tmp_path_factory):
    """A chat subnet with a healthy model server, which the testnet runs as a service."""
    with network.chat_network(
        tmp_path_factory.mktemp("chat"), ["{model}"], services=[network.SCRIPTED_SERVICE]
    ) as net:
        yield net


@pytest.fixture(scope="session")
def embeddings_net(tmp_path_factory):
    with network.fidelity_network(
        tmp_path_factory.mktemp("embeddings"),
        "embeddings",
        {},
        "{model}/v1",
        services=[network.SCRIPTED_SERVICE],
    ) as net:
        yield net


@pytest.fixture(scope="session")
def server():
    """The model server of `scripted_net`."""
    with network.serving() as server:
        yield server


@pytest.fixture(scope="session")
def scripted_net(tmp_path_factory, server):
    """A chat subnet whose model server the test controls."""
    with network.chat_network(
        tmp_path_factory.mktemp("scripted"),
        [server.url],
        task={"max_input_bytes": 1 << 20, "max_output_bytes": 1 << 20},
    ) as net:
        yield net
