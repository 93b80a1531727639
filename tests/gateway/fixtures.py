"""Fixtures that several of the gateway's test files use.

They import `network` late, because it needs packages that the other tests do without.

Environment:
  GANGLION_OPENAI_SCHEMA   OpenAI's OpenAPI document as JSON, optionally gzipped; without it,
                           replies are not validated, and test_schema.py is skipped
  GANGLION_NODE_CLIENT     a copy of node/ after `npm install`; without it, that test is skipped
  GANGLION_CLIENTS         the same for clients/
  GANGLION_MODELS          for `-m llm`: the directory that examples/chat/models.py has filled
"""

import sys

import pytest

from tests.harness.processes import log_tails

pytest.register_assert_rewrite("network", "wire")

FIGURES = []


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(call):
    report = yield
    if report.failed and call.when == "call" and (network := sys.modules.get("network")):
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
    import network

    with network.chat_network(
        tmp_path_factory.mktemp("chat"), ["{model}"], services=[network.SCRIPTED_SERVICE]
    ) as net:
        yield net


@pytest.fixture(scope="session")
def embeddings_net(tmp_path_factory):
    import network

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
    import network

    with network.serving() as server:
        yield server


@pytest.fixture(scope="session")
def scripted_net(tmp_path_factory, server):
    """A chat subnet whose model server the test controls."""
    import network

    with network.chat_network(
        tmp_path_factory.mktemp("scripted"),
        [server.url],
        task={"max_input_bytes": 1 << 20, "max_output_bytes": 1 << 20},
    ) as net:
        yield net
