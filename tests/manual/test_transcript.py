"""Shows that a wrong transcript fails."""

from tests.manual.transcript import Command, File, first_missing, parse

PRINTED = """\
Installing the project.
 MINER    SCORE      TIME  SHARE OF PAY
 strong   0.763  166.8 ms          56 %
 weak     0.371    1.2 s           13 %
5DokY6bcFnKh1Fq2dV3pMLtqWmM9CqXb5mSxH5U7eQzW8rTa holds uid 8: registered in epoch 31
Explorer: http://127.0.0.1:40001/
"""
SHOWN = [
    "...",
    "strong   0.763  80.3 ms   56 %",
    "weak     0.371  80.0 ms   13 %",
    "5GX28B… holds uid 8: registered in epoch 3",
    "Explorer: http://127.0.0.1:17250/",
]


def test_times_addresses_and_padding_may_differ() -> None:
    assert first_missing(SHOWN, PRINTED) is None


def test_a_wrong_figure_fails() -> None:
    for right, wrong in (("0.763", "0.764"), ("13 %", "14 %"), ("uid 8", "uid 9")):
        shown = [line.replace(right, wrong) for line in SHOWN]
        assert wrong in (first_missing(shown, PRINTED) or "")


def test_lines_in_another_order_fail() -> None:
    assert first_missing(SHOWN[::-1], PRINTED) is not None


def test_live_figures_may_differ_but_not_their_words() -> None:
    assert first_missing(["weak 0.5 1 ms 2 %"], PRINTED, mask_numbers=True) is None
    assert first_missing(["meek 0.5 1 ms 2 %"], PRINTED, mask_numbers=True) is not None


def test_dots_stand_for_the_rest_of_a_line() -> None:
    assert first_missing(["Installing ..."], PRINTED) is None
    assert first_missing(["Installing"], PRINTED) is not None


def test_files_and_commands_come_in_the_order_of_the_page() -> None:
    page = (
        "Save this as `a.py`:\n\n```python\nprint(1)\n```\n\n"
        "1. Run it:\n\n   ```console\n   $ python3 \\\n   a.py\n   1\n   $ cd ..\n   ```\n"
    )
    steps = [File("a.py", "print(1)\n"), Command("python3     a.py", ["1"]), Command("cd ..")]
    assert parse(page) == steps
