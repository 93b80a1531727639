"""User code cannot disturb the protocol through standard input or output."""

NOISE = """
import ctypes, os, subprocess, sys, tqdm

def noise():
    print("from print", end="", flush=True)
    os.write(1, b"from fd 1\\n")
    libc = ctypes.CDLL(None)
    libc.puts(b"from C")
    libc.fflush(None)
    subprocess.run(["echo", "from a child"])
    list(tqdm.tqdm(range(3), desc="from tqdm", file=sys.stdout))
"""
SOURCES = ["from print", "from fd 1", "from C", "from a child", "from tqdm"]


def test_output_during_calls_goes_to_the_log_with_any_node(script, launch):
    path = script(NOISE + "@g.miner\ndef answer(x):\n    noise()\n    return x")
    worker = launch(path, announce=False)
    worker.hello()
    assert [worker.output(1), worker.output(2)] == [1, 2]
    assert [source for source in SOURCES if source not in worker.log()] == []


def test_output_during_imports_goes_to_the_log(script, launch):
    worker = launch(script(NOISE + "noise()\n@g.miner\ndef answer(x): return x"))
    assert "result" in worker.hello()
    assert [source for source in SOURCES if source not in worker.log()] == []


def test_buffered_output_from_before_the_sdk_import_goes_to_the_log(script, launch):
    path = script("@g.miner\ndef answer(x): return x", before="print('early')")
    worker = launch(path, announce=False)
    assert "result" in worker.hello()
    assert "early" in worker.log()


def test_reading_standard_input_takes_no_calls(start):
    source = """
    import os, subprocess, sys
    at_import = sys.stdin.read()

    @g.miner
    def answer(x):
        child = subprocess.check_output(["cat"], text=True)
        return [x, at_import + sys.stdin.read() + os.read(0, 99).decode() + child]
    """
    worker = start(source)
    ids = [worker.submit(number) for number in range(3)]
    assert [worker.reply(i)["result"]["output"] for i in ids] == [[0, ""], [1, ""], [2, ""]]


def test_a_child_that_imports_the_sdk_keeps_its_own_output(start):
    source = """
    import subprocess, sys

    @g.miner
    def answer(_):
        code = "import ganglion_sdk; print('child')"
        return subprocess.check_output([sys.executable, "-c", code], text=True)
    """
    assert start(source).output(0) == "child\n"
