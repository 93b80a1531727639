"""Every command starts a project with the same libraries and the same settings of the machine."""

import json
import os
import re
import shutil
import time

import pytest

from projects import (
    UV,
    VALIDATOR,
    Author,
    Project,
    contents,
    miner,
    overlapping,
    run_overlapping,
    wheel,
    write,
)

# These tests install environments, which takes minutes.
pytestmark = pytest.mark.slow


@pytest.fixture
def author(binary, tmp_path):
    with Author(binary, tmp_path) as author:
        yield author


@pytest.fixture(scope="module", autouse=True)
def background(request, binary, tmp_path_factory):
    yield from run_overlapping(request, binary, tmp_path_factory)


def environments(author):
    return set(author.home.glob("projects/*/environments/*"))


def develop(project):
    """Runs `dev` through an edit during its download, and then through an added requirement."""
    author, log = project.author, project.author.root / "dev.log"
    project.require("big")
    project.answer("'first'", "import big")

    def edit():
        project.answer("'edited'", "import big")
        time.sleep(1.5)  # A slow index, which gives `dev` the chance to cancel the download.

    author.during_download["big"] = edit
    with author.watching(author.cli.spawn(log, "dev", project.dir)):
        author.wait_for_answer("edited")
        project.require("big", "./lib")
        project.answer("'added'", "import big, built")
        author.wait_for_answer("added")


class TestAnAuthorsCache:
    @pytest.fixture(scope="class", params=["pip", "uv"])
    @staticmethod
    def installer(request):
        if request.param == "uv" and not UV:
            pytest.skip("uv is not on PATH")
        if request.param == "pip" and shutil.which("uv", path=os.defpath):
            pytest.skip("the system's uv would be used in place of pip")
        return request.param

    @pytest.fixture(scope="class")
    @staticmethod
    def steps(binary, tmp_path_factory, installer):
        """Takes a project from `dev` to a review. Returns each step's downloads and notes."""
        steps = {}
        root = tmp_path_factory.mktemp(installer)
        with Author(binary, root, UV if installer == "uv" else None) as author:

            def record(step):
                steps[step] = {who: author.seen(who, "writes") for who in ("build", "worker")}
                steps[step]["downloads"] = author.downloads.pop("big", [])
                author.notes.clear()

            author.require_landlock()
            project = Project(author)
            project.library()
            develop(project)
            record("dev")

            (cache,) = author.home.glob("projects/*/cache")
            cached = next(path for path, data in contents(cache).items() if b"big.py" in data)
            new = cache / "home" / "new"
            writes = f"can_write('{new}') + can_write('{cached}')"
            project.library(build_script=f"note('build', writes={writes})")
            hook = f"@g.make_task\ndef make_task(rng): note('worker', writes={writes});"
            scorer = VALIDATOR.replace("@g.make_task\ndef make_task(rng):", hook)
            project.worker("validator.py", f"import big{scorer}")
            with project.testnet():
                author.wait_for_answer("added")
                author.wait_for_note("worker")
            record("testnet up")

            with project.launched() as node:
                record("launch")
                project.answer("'upgraded'", "import big, built")
                revision = project.propose(node)
                record("propose")
                steps["cache"] = [contents(cache)]
                author.play("review", "--try", revision)
                record("review")
            project.schedule()
            author.cli.call("package", "check", project.dir)
            record("package check")
            steps["cache"].append(contents(cache))
            steps["links"] = {path.stat().st_nlink for path in author.home.rglob("big.py")}
        return steps

    def test_the_authors_commands_and_node_download_a_wheel_once(self, steps, installer):
        own = ["dev", "testnet up", "launch", "propose"]
        assert [steps[step]["downloads"] for step in own] == [[installer], [], [], []]

    def test_a_check_and_a_review_download_for_themselves(self, steps, installer):
        assert sorted(steps["package check"]["downloads"]) == sorted({"pip", installer})
        assert set(steps["review"]["downloads"]) == {installer}

    def test_only_the_authors_installer_can_change_it(self, steps):
        assert steps["propose"]["build"] == {2}, "the control can both add and change a file"
        assert steps["review"]["build"] == steps["package check"]["build"] == {0}
        for step in ["testnet up", "propose", "review"]:
            assert steps[step]["worker"] == {0}, step
        assert steps["cache"][0] == steps["cache"][1]
        assert steps["links"] == {1}


def test_pip_keeps_no_copy_of_a_wheel_from_a_local_directory(binary, tmp_path):
    with Author(binary, tmp_path, uv=None) as author:
        project, links = Project(author), tmp_path / "links"
        links.mkdir()
        author.env |= {"PIP_FIND_LINKS": str(links), "PIP_NO_INDEX": "1"}
        project.answer("mine.BUILD", "import mine")
        for build in (1, 2):
            (links / "mine-1-py3-none-any.whl").write_bytes(wheel("mine", f"BUILD = {build}"))
            project.require("mine", f"# {build}")
            project.dev()
            assert author.seen("score", "answer") == {build}


def test_a_library_that_fails_to_build_does_not_cost_the_environment(author):
    project = Project(author)
    project.library(version=1)
    project.require("./lib")
    project.answer("built.VERSION", "import built")
    project.dev()
    (environment,) = environments(author)
    sentinel = write(environment / "venv/sentinel", "")

    project.library(version=2, build_script="raise ValueError('mistyped')")
    assert "cannot install" in author.refusal("dev", project.dir, "--once")
    project.library(version=3)
    project.dev()
    assert author.seen("score", "answer") == {3}
    assert sentinel.exists()


def test_the_workspace_of_a_deleted_project_is_removed(author):
    def sources():
        return {link.readlink().name for link in author.home.glob("projects/*/source")}

    kept, deleted = Project(author, "kept"), Project(author, "deleted")
    deleted.dev()
    kept.dev()
    assert sources() == {"kept", "deleted"}
    shutil.rmtree(deleted.dir)
    kept.dev()
    assert (sources(), len(environments(author))) == ({"kept"}, 1)


@overlapping
def test_an_edited_library_is_built_again_but_not_where_a_testnet_uses_it(author):
    project = Project(author)
    project.library(version=1)
    project.require("./lib")
    project.answer("built.VERSION", "import built")
    with project.testnet() as net:
        author.wait_for_answer(1)
        (used,) = environments(author)
        before = contents(used)
        project.library(version=2)
        project.dev()
        assert 2 in author.seen("score", "answer")
        assert contents(used) == before

        project.answer("f'edited, {built.VERSION}'", "import built")
        net.control("restart", "miner")
        project.answer("f'added, {built.VERSION}'", "import built", "added.py")
        net.control("add-miner", f"--command=python3 {project.dir}/added.py")
        author.wait_for_answer("edited, 1")
        author.wait_for_answer("added, 1")

    assert len(environments(author)) == 2
    project.library(version=3)
    project.dev()
    assert author.seen("score", "answer") == {"edited, 3"}
    assert len(environments(author)) == 1, "the unused one is removed"


@overlapping
def test_the_commands_of_events_get_their_projects_libraries(author):
    first, second = Project(author), Project(author, "second")
    for project, library in [(first, "old"), (second, "new")]:
        project.require(library)
        project.answer(f"[os.environ['NAME'], {library}.__name__]", f"import {library}")
        project.declare(miner="env NAME=packaged python3 miner.py")
    second.worker("validator.py", f"import new{VALIDATOR}")
    found = "{'outside': [name for name in ['old', 'new'] if find_spec(name)]}"
    first.answer(found, "from importlib.util import find_spec", "../outside.py")
    first.tables = [
        ("[manifest.hyperparameters]", {"revision_delay": 2}),
        miner("own", "env", "NAME=own", "python3", "miner.py"),
        miner("follows", "env", "NAME=follows", "python3", "miner.py"),
        ("[[event]]", {"after": "1s", "node": "own", "command": ["python3", "../outside.py"]}),
        ("[[event]]", {"after": "1s", "upgrade": "../second"}),
    ]
    with first.testnet(f"--package-path={author.root}/outside.py"):
        author.wait_for_answer(["follows", "new"])
        author.notes.clear()
        own = author.wait("its answer", lambda: [n for n in author.notes if "outside" in str(n)])
        assert own[0]["answer"] == {"outside": ["old"]}, "code of neither project stays as it is"


@overlapping
def test_a_testnet_file_without_install_keeps_the_machines_python(author):
    write(next(author.root.glob("python/lib/*/site-packages")) / "only_here.py", "")
    outside = write(author.root / "outside", "unconfined")
    project = Project(author)
    project.answer(f"[read('{outside}'), sys.prefix]", "import only_here")
    assert "only_here" in author.refusal("testnet", "up", project.schedule(), "--epochs=3")
    shutil.rmtree(author.home / "projects")

    del project.top["install"]
    project.require("big")
    author.env["GANGLION_TEST_DATA"] = str(author.root / "absent")
    with project.testnet():
        assert author.wait_for_note("score")["answer"] == ["unconfined", f"{author.root}/python"]
    assert not author.downloads and not environments(author)


class TestARunningTestnet:
    @pytest.fixture(scope="class")
    @staticmethod
    def running(binary, tmp_path_factory):
        with Author(binary, tmp_path_factory.mktemp("running")) as author:
            net = author.enter_context(Project(author).testnet())
            author.wait_for_answer("miner")
            yield author, net

    def test_omit_output_leaves_only_the_text_of_an_answer(self, running):
        author, net = running

        def ask(**options):
            body = {"input": 1, **options}
            reply = author.wait("an answer", lambda: net.nodes["observer"].text("/v1/tasks", body))
            return json.loads(reply)["answers"][0]

        whole, short = ask(), ask(omit_output=True)
        assert whole["output"] == ask(omit_output=False)["output"] == "miner"
        assert short["output_json"] == whole["output_json"] == '"miner"'
        assert short.keys() == whole.keys() - {"output"}

    def test_a_joined_miners_own_requirements_count_in_dev(self, running):
        author, net = running
        node, own = net.nodes["miner"], Project(author, "own")
        shutil.rmtree(own.dir)
        author.wait(
            "the package", lambda: node.get("/v1/package")["current"]["state"] != "fetching"
        )
        node.cli("package", "download", "--output", own.dir)
        node.cli("package", "allow", "--all")
        own.answer("'mine'", "import extra")
        dev = ["dev", own.dir, "--once", "--data-dir", node.directory]
        assert "No module named 'extra'" in author.refusal(*dev)
        own.require("extra")
        author.play(*dev)
        assert author.noted("score", answer="mine")


@overlapping
def test_a_runner_that_needs_the_machines_sandbox_passes_every_command(author):
    author.require_landlock()
    project = Project(author, is_competition=True)
    project.runner("assert os.environ.get('HAS_GPU'), 'no GPU here'")
    project.program("entry.py", "def answer(task): return os.environ['DIGEST']")
    script = 'HAS_GPU=1 DIGEST=$GANGLION_SUBMISSION_DIGEST exec "$@"'
    flag = f"--sandbox-command=sh {write(author.root / 'sandbox.sh', script)}"
    for words in [["dev", "--once"], ["package", "check"]]:
        assert "no GPU here" in author.refusal(*words, project.dir, "--sandbox-command=env")
        author.cli.call(*words, project.dir, flag)

    with project.testnet(flag):
        assert re.fullmatch("[0-9a-f]{64}", author.wait_for_note("score")["answer"])
    with project.launched(flag) as node:
        project.write("README.md", "An upgrade.\n")
        revision = project.propose(node)
        assert author.noted("score")
        author.notes.clear()
        author.play("review", "--try", revision, "--submission", project.dir / "entry.py")
        assert author.noted("score")


@overlapping
def test_a_package_path_is_open_in_dev_a_testnet_and_a_launch(author):
    author.require_landlock()
    model = write(author.root / "models/model", "weights")
    flag = f"--package-path={model.parent}"
    project = Project(author)
    project.worker("validator.py", f"open('{model}').close(){VALIDATOR}")
    project.answer(f"read('{model}')")
    up = ["testnet", "up", project.schedule(), "--epochs=3"]
    for words in [["dev", project.dir, "--once"], up, project.launch_words()]:
        assert "Permission denied" in author.refusal(*words)

    project.dev(flag)
    assert author.seen("score", "answer") == {"weights"}
    with project.testnet(flag):
        assert author.wait_for_note("score")["answer"] == "weights"
    with project.launched(flag) as node:
        assert node.status()["worker"] == "ready"
