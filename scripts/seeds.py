#!/usr/bin/env python3
"""Simulates many seeds over several sittings, and keeps the figures.

  scripts/seeds.py run --to 100000 [--from 0] [--chunk 1000]    continues target/measurements/seeds.tsv
  scripts/seeds.py run --again COMMIT ...                       what those commits ran, or what showed something, anew
  scripts/seeds.py build [--profdata FILE]                      a simulator for this processor, guided by a profile
  scripts/seeds.py run --binary FILE                            with a simulator that was built otherwise
  scripts/seeds.py page                                         writes the page beside it

Each chunk is one run of ganglion-sim (profile soak), every seed twice; its row is added when it has ended, so a
sitting may be ended at any time. A violation is printed with the command that replays it, and the next chunk begins.
Rows are never taken away: of a chunk that was run again, the page counts the last run, and tells of all.
"""
import argparse
import json
import os
import shutil
import subprocess
import sys
import tempfile
import time
from collections import Counter
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
TARGET = Path(os.environ.get("CARGO_TARGET_DIR", ROOT / "target"))
TABLE = TARGET / "measurements" / "seeds.tsv"
PAGE = TABLE.with_suffix(".md")
COLUMNS = ["from", "to", "commit", "load", "seconds", "violations", "epochs", "hours", "stored", "mandatory",
           "lost", "replayed", "demanded", "given", "beyond", "faults", "liars"]


def row(ran, first, last, commit, load):
    """A row of the table from what ganglion-sim says of one chunk."""
    def pairs(bars):
        return ",".join(f"{name}={many}" for name, many in bars.items())
    return [first, last, commit, load, f"{ran['seconds']:.1f}", len(ran["findings"]), ran["epochs"],
            ran["time"] // 3_600_000, ran["stored"], ran["mandatory"], ran["lost"], ran["replayed"], ran["demanded"],
            ran["given"], ran["beyond"], pairs(ran["faults"]), pairs(ran["tricks"])]


def rows():
    """What was run, in order."""
    if not TABLE.exists():
        return []
    lines = TABLE.read_text().splitlines()[1:]
    return [dict(zip(COLUMNS, line.split("\t"))) for line in lines]


def newest():
    """The last run of each chunk."""
    return list({one["from"]: one for one in rows()}.values())


def chunks(arguments):
    """The ranges of seeds to run: from where the table ends, or of those of its rows that are to be made anew."""
    if arguments.again:
        old = [one for one in newest() if one["commit"] in arguments.again or one["violations"] != "0"]
        old.sort(key=lambda one: one["violations"] == "0")
        return [(int(one["from"]), int(one["to"])) for one in old]
    first = max([arguments.first] + [int(one["to"]) for one in rows()])
    return [(at, min(at + arguments.chunk, arguments.to)) for at in range(first, arguments.to, arguments.chunk)]


def add(made):
    """Adds a row."""
    if not TABLE.exists():
        TABLE.parent.mkdir(parents=True, exist_ok=True)
        TABLE.write_text("\t".join(COLUMNS) + "\n")
    with TABLE.open("a") as table:
        table.write("\t".join(str(one) for one in made) + "\n")


def simulator(*flags):
    """Builds the simulator with these flags of the compiler, which build scripts are spared; its file."""
    host = subprocess.check_output(["rustc", "--print", "host-tuple"], text=True).strip()
    subprocess.run(["cargo", "build", "--profile", "soak", "--target", host, "-p", "ganglion-sim"], cwd=ROOT, check=True,
                   env={**os.environ, "CARGO_ENCODED_RUSTFLAGS": "\x1f".join(["-Ctarget-cpu=native", *flags])})
    return TARGET / host / "soak/ganglion-sim"


def build(profdata):
    """Counts what some worlds run through, builds the simulator by that, and prints its file."""
    if not shutil.which(profdata):
        sys.exit(f"{profdata} is not there: `rustup component add llvm-tools` has it, and --profdata names it")
    profile = TARGET.resolve() / "sim.profdata"
    with tempfile.TemporaryDirectory() as counts:
        # Threads would fight over the counters.
        subprocess.run([simulator(f"-Cprofile-generate={counts}"), "--seeds", "0..40", "--jobs", "1"], check=True,
                       stdout=subprocess.DEVNULL)
        subprocess.run([profdata, "merge", "--output", profile, counts], check=True)
    print(simulator(f"-Cprofile-use={profile}"))


def run(arguments):
    """Chunk after chunk."""
    binary = arguments.binary or simulator()
    commit = subprocess.run(["git", "rev-parse", "--short", "HEAD"], cwd=ROOT, check=True, capture_output=True,
                            text=True).stdout.strip()
    failed = 0
    for first, last in chunks(arguments):
        ran = subprocess.run([binary, "--keep-going", "--json", "--seeds", f"{first}..{last}"],
                             stdout=subprocess.PIPE, text=True, check=False, timeout=600 + 30 * (last - first))
        if ran.returncode not in (0, 1):
            sys.exit(f"seeds {first}..{last} did not end: {ran.returncode}")
        ran = json.loads(ran.stdout)
        add(row(ran, first, last, commit, f"{os.getloadavg()[1]:.1f}"))
        failed += len(ran["findings"])
        for found in ran["findings"]:
            print("\n  ".join([f"VIOLATION seed {found['seed']}", *found["violations"], found["plan"], found["replay"]]))
        print(f"{time.strftime('%H:%M')}  seeds {first}..{last}: {len(ran['findings'])} with violations, "
              f"{ran['seconds']:.1f} s", flush=True)
    sys.exit(1 if failed else 0)


def page():
    """The sums of the last run of each chunk, and what every commit showed."""
    done = newest()
    if not done:
        sys.exit(f"no runs in {TABLE}: run `scripts/seeds.py run` first")
    total = {name: sum(float(one[name]) for one in done) for name in COLUMNS[4:15]}
    seeds = sum(int(one["to"]) - int(one["from"]) for one in done)
    sums = {"faults": Counter(), "liars": Counter()}
    for one in done:
        for name, counter in sums.items():
            for bar in filter(None, one[name].split(",")):
                kind, many = bar.split("=")
                counter[kind] += int(many)
    ever = sum(int(one["violations"]) for one in rows())
    commits = {}
    for one in rows():
        count = commits.setdefault(one["commit"], [0, 0])
        count[0] += int(one["to"]) - int(one["from"])
        count[1] += int(one["violations"])
    each = "".join(f"| {commit} | {many:,} | {bad} |\n" for commit, (many, bad) in commits.items())
    loads = [float(one["load"]) for one in done]
    text = f"""# Seeds

Simulation runs below the fault bound, from seeds.tsv. Each seed ran twice and had to leave the same trace.
The load average was {min(loads):.0f} to {max(loads):.0f}.

| | |
|---|---|
| seeds | {seeds:,} |
| with violations, at their last run and ever | {total['violations']:,.0f}, {ever:,} |
| progress demanded, given | {total['demanded']:,.0f}, {total['given']:,.0f} |
| a third of stake became dishonest by operations, nothing claimed | {total['beyond']:,.0f} |
| epochs certified, stored by nodes | {total['epochs']:,.0f}, {total['stored']:,.0f} |
| virtual time | {total['hours'] / 24:,.0f} days |
| items that had to be in a cut, and were | {total['mandatory']:,.0f} |
| messages lost, replayed | {total['lost']:,.0f}, {total['replayed']:,.0f} |
| seeds per second | {seeds / max(total['seconds'], 1):.1f} |

Seeds per commit, including repeated runs:

| commit | seeds | with violations |
|---|---|---|
{each}
| fault | injected | | dishonest behaviour | worlds |
|---|---|---|---|---|
"""
    faults, liars = (sorted(sums[name].items()) for name in ("faults", "liars"))
    for at in range(max(len(faults), len(liars))):
        left = faults[at] if at < len(faults) else ("", 0)
        right = liars[at] if at < len(liars) else ("", 0)
        cells = [f"{name} | {many:,}" if name else " | " for name, many in (left, right)]
        text += f"| {cells[0]} | | {cells[1]} |\n"
    PAGE.write_text(text)


def main():
    """Reads the command line."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("what", choices=["run", "build", "page"])
    parser.add_argument("--from", dest="first", type=int, default=0)
    parser.add_argument("--to", type=int, default=100_000)
    parser.add_argument("--chunk", type=int, default=1_000)
    parser.add_argument("--again", nargs="+", metavar="COMMIT")
    parser.add_argument("--binary", type=Path)
    parser.add_argument("--profdata", default="llvm-profdata", metavar="FILE", help="of the LLVM of `rustc -vV`")
    arguments = parser.parse_args()
    if arguments.what == "run":
        run(arguments)
    elif arguments.what == "build":
        build(arguments.profdata)
    else:
        page()


if __name__ == "__main__":
    main()
