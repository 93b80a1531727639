"""OpenAI's Node client works on every route: runs node/client.test.mjs."""

import os
import subprocess

import pytest
from upstream import ANSWER, vector
from wire import MODEL, TIMEOUT

DIRECTORY = os.environ.get("GANGLION_NODE_CLIENT")


def dies_midway(call):
    call.start()
    call.text("partial")
    call.hold(seconds=1)
    call.abort()


@pytest.mark.skipif(not DIRECTORY, reason="GANGLION_NODE_CLIENT is not set")
def test_node_client(chat_net, embeddings_net, scripted_net, server):
    settings = {
        "CHAT_URL": chat_net.gateway.base_url,
        "EMBEDDINGS_URL": embeddings_net.gateway.base_url,
        "FAILING_URL": scripted_net.gateway.base_url,
        "FAILING_PROMPT": server.script(dies_midway).prompt,
        "MODEL": MODEL,
        "ANSWER": ANSWER,
        "VECTOR_OF_ONE": str(vector("one")),
    }
    result = subprocess.run(
        ["node", "--test-reporter=tap", "client.test.mjs"],
        cwd=DIRECTORY,
        env={**os.environ, **settings},
        capture_output=True,
        text=True,
        timeout=TIMEOUT,
    )
    if result.returncode != 0:
        pytest.fail(result.stdout + result.stderr, pytrace=False)
    assert "\nok 1 " in result.stdout
