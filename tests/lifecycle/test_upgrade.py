"""Upgrades a subnet of real processes to another answer format.

Three validators consent and one does not. One miner follows upgrades, one has allowed only the
first package, and one runs its own worker. The upgrade needs a requirement, which is a wheel inside
the package, so no index is asked. `python3` must have the SDK and the module venv.
"""

import zipfile
from contextlib import ExitStack
from pathlib import Path
from typing import Any

from tests.harness.checks import expect, expect_equal, until
from tests.lifecycle.operators import Operator, homes

CONSENTING = ("v1", "v2", "v3")
VALIDATORS = (*CONSENTING, "v4")
MINERS = ("follows", "stays", "own")
REASON = "answers must now be objects"
WHEEL = "answer_format-1-py3-none-any.whl"
# Enough for four nodes on one small machine to install the requirement.
NOTICE_EPOCHS = 15

VALIDATOR = """
import random
import ganglion_sdk
{imports}

@ganglion_sdk.make_task
def make_task(rng: random.Random, ctx: ganglion_sdk.Context) -> tuple[int, int]:
    assert dict(ctx.params) == {{"factor": 2}}, ctx.params
    with (ctx.dir / "versions").open("a") as log:
        print(ctx.epoch, {version}, file=log)
    number = rng.randrange(10**6)
    return number, 2 * number

@ganglion_sdk.score
def score(answer, secret):
    return 1.0 if answer == {expected} else (0.0, "{reason}")

ganglion_sdk.serve()
"""
MINER = """
import ganglion_sdk

@ganglion_sdk.miner
def double(number: int):
    return {answer}

ganglion_sdk.serve()
"""


def write_project(path: Path, version: int, requirement: str | None = None) -> str:
    """Version 1 answers with a number, and later ones with an object."""
    path.mkdir()
    settings = 'validator = "python3 validator.py"\nminer = "python3 miner.py"\ninclude = ["*"]\n'
    # Consent to all covers only confined packages.
    settings += "confined = true\n"
    imports, expected, answer = "", "secret", "2 * number"
    if requirement:
        imports, expected = "from answer_format import KEY", "{KEY: secret}"
        answer = '{"value": 2 * number}'
        settings += 'requirements = "requirements.txt"\n'
        (path / "requirements.txt").write_text(f"--no-index\n{requirement}\n")
        info = "answer_format-1.dist-info"
        with zipfile.ZipFile(path / WHEEL, "w") as wheel:
            wheel.writestr("answer_format.py", 'KEY = "value"\n')
            wheel.writestr(
                f"{info}/METADATA", "Metadata-Version: 2.1\nName: answer-format\nVersion: 1\n"
            )
            wheel.writestr(f"{info}/WHEEL", "Wheel-Version: 1.0\nRoot-Is-Purelib: true\n")
            wheel.writestr(f"{info}/RECORD", "")
    (path / "ganglion.toml").write_text(settings)
    (path / ".env").write_text("TOKEN=secret\n")
    (path / "miner.py").write_text(MINER.format(answer=answer))
    (path / "validator.py").write_text(
        VALIDATOR.format(imports=imports, version=version, expected=expected, reason=REASON)
    )
    return str(path)


def epoch(one: Operator) -> int:
    return int(one.get("status")["epoch"])


def versions(one: Operator) -> dict[int, int]:
    """The version of the code that made a validator's tasks, by epoch."""
    lines = (one.home / "nodes/default/worker/versions").read_text().splitlines()
    return {int(line.split()[0]): int(line.split()[1]) for line in lines}


def rounds(one: Operator) -> dict[int, Any]:
    return {report["epoch"]: report for report in one.get("rounds?limit=32")["rounds"]}


def scores(one: Operator, number: int) -> list[Any]:
    return list(rounds(one).get(number, {}).get("scores") or [])


def held(one: Operator) -> set[str]:
    packages = one.home / "nodes/default/packages"
    return {path.name for kind in ("archives", "installed") for path in packages.glob(f"{kind}/*")}


def launch(root: Path, nodes: dict[str, Operator]) -> str:
    """Only the founder has the package's bytes. Returns its digest."""
    v1, tables, project = nodes["v1"], "", write_project(root / "first", 1)
    for name in (*VALIDATORS, *MINERS):
        tables += nodes[name].entry(is_validator=name in VALIDATORS)
    manifest = v1.found(
        tables,
        *("--name", "doubles", "--task", "doubles", "--package", project, "--rules", "1"),
        *("--param", "factor=2", "--batch-size", "4", "--owner", v1.coldkey),
        *("--answer-time", "2s", "--scoring-time", "1s", "--genesis-in", "10s"),
    )
    digest = str(v1.json("package", "pack", project)["digest"])
    for name in (*VALIDATORS, *MINERS):
        one = nodes[name]
        if name == "own":
            one.init(manifest, v1, "--worker-command", f"python3 {project}/miner.py")
        else:
            role = "miner" if name in MINERS else "validator"
            one.init(manifest, v1, "--package-worker", role)
        if name in ("v1", "v2", "follows"):
            one.call("package", "allow", "--all")
        elif name in ("v4", "stays"):
            one.call("package", "allow", digest)
        one.start("run")
    v3 = nodes["v3"]
    until("a node fetches the package", lambda: v3.get("package")["current"]["state"] == "fetched")
    until("it asks for consent", lambda: "upgrade_needs_consent" in v3.notices())
    expect_equal("it has run nothing", (v3.home / "nodes/default/worker").exists(), False)
    v3.call("package", "allow", digest)
    until("consent takes effect on a running node", lambda: versions(v3))
    return digest


def propose(owner: Operator, project: str) -> tuple[str, int]:
    """Returns the digest and the first epoch of an upgrade."""
    effective = str(epoch(owner) + NOTICE_EPOCHS)
    owner.call("subnet", "revise", "--package", project, "--effective", effective, "--coldkey", "c")
    upcoming = owner.get("package")["upcoming"]
    return upcoming["digest"], upcoming["from_epoch"]


def announce(root: Path, nodes: dict[str, Operator]) -> tuple[str, int]:
    v1, v3, v4 = nodes["v1"], nodes["v3"], nodes["v4"]
    digest, switch = propose(v1, write_project(root / "second", 2, f"./{WHEEL}"))
    running = [nodes[name] for name in (*VALIDATORS, *MINERS)]
    until("everybody is warned", lambda: all("upgrade_pending" in one.notices() for one in running))
    asked = {name for name in (*VALIDATORS, *MINERS) if digest in str(nodes[name].notices())}
    expect_equal("those without consent are asked for it", asked, {"v3", "v4", "stays"})
    expect("it is listed as an upgrade", "upgrade of" in v4.call("subnet", "revisions"))
    undoing = v1.attempt("subnet", "revise", "--param", "factor=3", "--coldkey", "c")
    expect("a revision that would undo it is refused", "upgrade-conflict" in undoing.stderr)

    until("a voter's node holds it", lambda: v3.get("package")["upcoming"]["state"] == "fetched")
    v3.call("package", "download", digest[:12], "--output", "read")
    found = {path.name for path in (v3.home / "read").iterdir()}
    expect_equal(
        "it can be read, and has no secret", (WHEEL in found, ".env" in found), (True, False)
    )
    v3.call("package", "allow", digest)
    ready = [nodes[name] for name in (*CONSENTING, "follows")]
    until(
        "consenting nodes prepare it",
        lambda: all(one.get("package")["upcoming"]["state"] == "ready" for one in ready),
    )
    expect("all this is before it takes effect", epoch(v1) < switch - 1)
    installed = list(v4.home.rglob(f"{digest}/venv"))
    expect_equal("nothing is installed without consent", installed, [])
    return digest, switch


def check_switch(nodes: dict[str, Operator], switch: int) -> None:
    v1, v4, own = nodes["v1"], nodes["v4"], nodes["own"]
    until("the upgrade takes effect", lambda: epoch(v1) >= switch - 1)
    until("an outdated miner reads the reason", lambda: REASON in str(scores(own, switch)))
    expect("it does so within three epochs", epoch(own) < switch + 3)
    until("the next epochs are certified", lambda: epoch(v1) >= switch + 2)
    for name in CONSENTING:
        made = versions(nodes[name])
        expect_equal(f"{name} switches in epoch {switch}", (made[switch - 1], made[switch]), (1, 2))
    expect_equal("the validator without consent stops scoring", max(versions(v4)), switch - 1)
    expect("its rounds say why", "no consent" in str(rounds(v4)[switch]["problems"]))
    expect("so does its status", "does not score" in v4.call("status"))
    kinds = v1.get(f"epochs/{switch + 2}")["item_kinds"]
    expect_equal("it publishes no weights", kinds["weight_commit"], 3)
    expect_equal("it keeps voting", v4.get("status")["signing"], True)

    def means(name: str) -> list[float]:
        return [row["mean"] for row in scores(nodes[name], switch) if row["tasks"]]

    until("every miner has its scores", lambda: all(len(means(name)) == 3 for name in MINERS))
    first = [means(name) for name in MINERS]
    expect_equal(
        "only the upgraded miner scores, from the first round", first, [[1] * 3, [0] * 3, [0] * 3]
    )


def check_afterwards(root: Path, nodes: dict[str, Operator], first: str, second: str) -> None:
    v1, v4, stays, late = nodes["v1"], nodes["v4"], nodes["stays"], nodes["late"]
    expect_equal("the old package is deleted", held(v1), {second})
    stays.stop()
    stays.start("run")
    until(
        "a miner keeps its old code across a restart",
        lambda: "outdated code" in stays.notices().get("upgrade_needs_consent", ""),
    )
    expect_equal("it holds both packages", held(stays), {first, second})

    late.init(root / "subnet.toml", v1, "--package-worker", "miner")
    late.call("package", "allow", "--all")
    late.start("run")
    v4.call("package", "allow", second)
    until("late consent resumes scoring", lambda: 2 in versions(v4).values())
    until("a newcomer runs a package", lambda: late.get("status")["worker"] == "ready")
    until("it is the current one only", lambda: held(late) == {second})
    late.call("package", "withdraw", second)
    until("withdrawing stops the code", lambda: late.get("status")["worker"] != "ready")
    for name in ("late", "follows", "v2"):
        nodes[name].stop()

    propose(v1, write_project(root / "third", 3, "no-such-requirement"))
    until("a failed installation is announced", lambda: "package_failed" in v1.notices())
    expect("its cause is shown", "no-such-requirement" in v1.call("package", "show"))


def test_an_upgrade_needs_consent(binary: Path, root: Path, stack: ExitStack) -> None:
    nodes = homes(binary, root, stack, *VALIDATORS, *MINERS, "late")
    first = launch(root, nodes)
    second, switch = announce(root, nodes)
    check_switch(nodes, switch)
    check_afterwards(root, nodes, first, second)
