"""Under rules 6, the commands and a real node score each miner of a project in a fork."""

import json

import pytest

from projects import Author, Project, miner

# One answer changes a default for all later ones, and others crash or hang the process.
SCORER = """
import time
STATE = {"scale": 1}

@g.make_task
def make_task(rng): return rng.getrandbits(48), 0

@g.score
def score(answer, secret):
    if answer == "scales": STATE["scale"] = 0.1
    if answer == "crashes": os._exit(3)
    if answer == "hangs": time.sleep(600)
    return STATE["scale"] * (0.8 if answer == "miner" else 0.2)
"""
CONNECTED = """
NEAR, FAR = socket.socketpair()

@g.make_task
def make_task(rng): return rng.getrandbits(48), 0

@g.score{}
def score(answer, secret):
    NEAR.send(b"x")
    return len(FAR.recv(1)) / 2
"""
WAITING = """
import asyncio
import ganglion_sdk as g

@g.make_task
def make_task(rng): return rng.getrandbits(48), 0

@g.score
async def score(answer, secret):
    await asyncio.sleep(0.5)
    return 0.5

g.serve(concurrency=64)
"""
HIDING = """
PARENT = os.getpid()

@g.make_task
def make_task(rng): return rng.getrandbits(48), 0

@g.score
def score(answer, secret):
    return 0.5 if os.getpid() == PARENT else (0, "the checker did not answer")
"""


@pytest.fixture
def author(binary, tmp_path):
    with Author(binary, tmp_path) as author:
        author.require_landlock()
        yield author


def forking(author, *rivals):
    project = Project(author)
    project.top["rules"] = 6
    project.worker("validator.py", SCORER)
    for name in rivals:
        project.answer(repr(name), name=f"{name}.py")
        project.tables.insert(0, miner(name, "python3", f"{name}.py"))
    project.schedule()
    return project


def test_dev_scores_each_miner_alone_and_logs_every_answer(author):
    project, log = forking(author, "scales"), author.root / "answers.jsonl"
    (track,) = author.cli.json("dev", project.dir, "--once", "--log", log)["tracks"]
    assert {row["name"]: row["score"] for row in track["miners"]} == {"miner": 0.8, "scales": 0.02}
    assert all(row["scoring_ms"] > 0 for row in track["miners"]) and track["capacity"] > 0

    lines = [json.loads(line) for line in log.read_text().splitlines()]
    first = [line for line in lines if line["round"] == 1]
    assert sorted((line["miner"], line["answer"], line["score"]) for line in first) == [
        *[("miner", "miner", 0.8)] * 4,
        *[("scales", "scales", 0.02)] * 4,
    ]
    assert all(line["input"] > line["secret"] == 0 < line["scoring_ms"] for line in lines)


def test_dev_tells_the_author_of_a_scorer_that_needs_sharing(author):
    project = forking(author)
    project.worker("validator.py", CONNECTED.format(""))
    refusal = author.refusal("dev", project.dir, "--once")
    assert "worker-fork" in refusal and "shared=True" in refusal

    project.worker("validator.py", CONNECTED.format("(shared=True)"))
    assert author.cli.json("dev", project.dir, "--once")["tracks"][0]["miners"][0]["score"] == 0.5


def test_dev_notices_a_scorer_that_hides_its_failure_in_a_fork(author):
    project = forking(author)
    project.worker("validator.py", HIDING)
    assert "worker-fork" in author.refusal("dev", project.dir, "--once")


@pytest.mark.slow
def test_dev_accepts_a_judge_whose_turns_would_run_at_once(author):
    project = forking(author, *"abcde")
    project.program("validator.py", WAITING)
    file = project.dir / "testnet.toml"
    file.write_text(file.read_text().replace('scoring_time = "10m"', 'scoring_time = "2s"'))
    (track,) = author.cli.json("dev", project.dir, "--once")["tracks"]
    assert {row["score"] for row in track["miners"]} == {0.5}


def test_dev_does_not_blame_forks_for_an_answer_that_crashes_any_process(author):
    refusal = author.refusal("dev", forking(author, "crashes").dir, "--once")
    assert "error[worker-failed]: crashes" in refusal and "worker-fork" not in refusal


@pytest.mark.slow
def test_launch_offers_no_more_uids_than_the_scorer_has_time_for(author):
    project = forking(author)
    slow = SCORER.replace("    return STATE", "    time.sleep(0.01)\n    return STATE")
    project.worker("validator.py", slow)
    project.schedule(is_short=True)
    assert "uids instead of 256" in author.play(*project.launch_words())
    shown = author.cli.json("subnet", "show", project.dir / "subnet.toml")
    assert 9 <= shown["hyperparameters"]["max_allowed_uids"] <= 20


@pytest.mark.slow
def test_a_node_scores_an_honest_miner_beside_those_that_scale_crash_and_hang(author):
    project = forking(author, "scales", "crashes", "hangs")
    # The testnet's own check would refuse the rivals that the scorer fails on.
    project.top["install"] = False
    with project.testnet() as net:

        def scores():
            rounds = net.nodes["validator"].get("/v1/rounds")["rounds"]
            rows = [one["validator"]["miners"] for one in rounds if one["finished"]]
            rounds = [[row["score"] for row in one] for one in rows]
            return [one for one in rounds if one[-1] is not None][:3] if len(rounds) > 6 else None

        for hangs, crashes, scales, honest in author.wait("seven rounds", scores):
            assert (hangs, crashes, scales, honest) == (0, 0, 0.02, 0.8)


@pytest.mark.slow
def test_a_validator_cannot_vote_for_rules_6_with_a_scorer_that_fails_in_a_fork(author):
    project = Project(author)
    project.worker("validator.py", CONNECTED.format(""))
    with project.launched() as node:
        author.wait("the first epoch", lambda: node.status().get("epoch"))
        assert "worker-fork" in author.refusal("subnet", "revise", "rules=6")
        assert node.get("/v1/revisions")["revisions"] == []


@pytest.mark.slow
def test_propose_takes_new_times_and_keeps_the_periods_durations(author):
    project = Project(author)
    project.top["rules"] = 6
    with project.launched() as node:
        author.wait("the first epoch", lambda: node.status().get("epoch"))
        file = project.dir / "testnet.toml"
        file.write_text(file.read_text().replace('"3s"', '"6s"'))
        author.play("propose", project.dir, "--yes")

        (revision,) = node.get("/v1/revisions")["revisions"]
        changes = {row["name"]: (row["from"], row["to"]) for row in revision["changes"]}
        assert changes["epoch_length"] == ("3s", "6s")
        assert changes["revision_delay"] == ("2400", "1200")
        assert "nothing to propose" in author.refusal("propose", project.dir, "--yes")

        file.write_text(file.read_text() + "\n[rewards]\nleast_score = 0.2\n")
        assert "rewards.least_score=0.2" in author.refusal("propose", project.dir, "--yes")
