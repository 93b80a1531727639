"""A private test set reaches only the scorer in force, and `dev` warns of data that is public."""

import gzip
import json
import re
import shutil

import pytest

from projects import (
    VALIDATOR,
    Author,
    Project,
    contents,
    miner,
    overlapping,
    require_bubblewrap,
    run_overlapping,
    write,
)

# These tests install environments, which takes minutes.
pytestmark = pytest.mark.slow

MARKER = "marker-of-the-private-set"
STAND_IN = "an item of the stand-in"
# Leaves copies where a library might cache its data, and quotes the item in its reasons.
SCORER = """
@g.setup
def load(ctx):
    item = read(f"{ctx.data}/item" if ctx.data else SET)
    with open(os.path.expanduser("~/copy"), "w") as file:
        file.write(item)
    note(NAME, item=item, direct=read(SET), copy=file.name)
    return item
@g.make_task
def make_task(rng, ctx):
    task = dict(item=ctx.state, epoch=ctx.epoch, index=ctx.index, noise=rng.getrandbits(48))
    note("task", **task)
    return dict(task, copy=os.path.expanduser("~/copy")), task
@g.score(error_codes=ERROR_CODES)
def score(answer, secret):
    note("score", answer=answer)
    return g.Score(0.1 + secret["index"] / 4, reason=f"wanted {secret['item']}")
"""
# Quotes its input in an error and, in every other round, in its last words.
ENTRY = """
def answer(task):
    if task["epoch"] % 2 == 0:
        print(task["item"], file=sys.stderr, flush=True)
        os._exit(1)
    assert task["index"], task["item"]
    return """


@pytest.fixture
def author(binary, tmp_path):
    with Author(binary, tmp_path) as author:
        yield author


@pytest.fixture(scope="module", autouse=True)
def background(request, binary, tmp_path_factory):
    yield from run_overlapping(request, binary, tmp_path_factory)


class PrivateProject(Project):
    """Without `is_declared`, the scorer opens the set by its path, and nothing protects it."""

    def __init__(self, author, is_competition=False, is_declared=True):
        author.require_landlock()
        if is_competition:
            require_bubblewrap()
        super().__init__(author, is_competition=is_competition)
        self.item = write(author.root / "set/item", MARKER)
        self.flag = f"--{'test-data' if is_declared else 'package-path'}={self.item.parent}"
        if is_declared:
            self.write("public/item", STAND_IN)
            self.declare(public_data="public")
        self.scorer()

    def scorer(self, name="scorer", error_codes=False):
        values = (name, str(self.item), error_codes)
        self.worker("validator.py", f"NAME, SET, ERROR_CODES = {values}{SCORER}")

    def prying(self):
        """Returns an expression that names what a miner or an entry can open."""
        paths = f"dict(own=__file__, set='{self.item}', copy=task['copy'])"
        return f"' '.join(name for name, path in {paths}.items() if read(path))"


def replies(node, hotkey):
    """Asks every route that needs no body, about the miner and every epoch so far."""
    values = {"participant": hotkey, "hotkey": hotkey}
    values["digest"] = node.get("/v1/package")["current"]["digest"]
    paths, epochs = {"/metrics"}, range(node.get("/v1/status")["epoch"] + 1)
    for route, methods in node.get("/v1/openapi.json")["paths"].items():
        names = set(re.findall(r"{(\w+)}", route))
        if "get" in methods and names <= {"epoch", *values} and route != "/v1/events":
            paths |= {route.format(epoch=epoch, **values) for epoch in epochs}
    return {f"{node.name} {path}": node.request(path)[1].encode() for path in paths}


def published(author, is_declared):
    """Runs a competition whose entry quotes an input. Returns all that others might be given."""
    project = PrivateProject(author, is_competition=True, is_declared=is_declared)
    project.write("sample.json", '"packaged"')
    out = author.root / "out"
    out.mkdir()
    project.program("entry.py", f"def answer(task): return {project.prying()}")
    project.dev(project.flag)
    opened = author.seen("score", "answer")

    project.program("entry.py", ENTRY + project.prying())
    reports = ["--json", f"--html={out}/report.html", f"--junit={out}/report.xml"]
    with project.testnet(project.flag, "--epochs=1000", *reports) as net:
        author.wait_for_note("task", item=MARKER)
        opened.add(author.wait_for_note("score")["answer"])
        observer, hotkey = net.nodes["observer"], net.hotkeys["miner"]
        path = f"/v1/submissions/{hotkey}/reports"

        def text_with(pattern, read):
            return author.wait(pattern, lambda: re.search(pattern, read())).string.encode()

        crash = "validator reports: (crashed|it exited|.*are private)"
        # These are kept, because a round that load has spoiled may replace them.
        found = {
            "reason": text_with("wanted |is withheld", lambda: net.nodes["miner"].text(path)),
            "problem": text_with('"(crashed|unanswered)"', lambda: observer.text(path)),
            "sample": text_with("input", lambda: observer.text("/v1/tasks/sample")),
            "status": text_with(crash, lambda: net.control("status", "--json")),
        }
        # A stranger sees a miner's problem in a round only once that is revealed.
        revealed = '"problem":"[^"]*(it exited|are private)'
        found["rounds"] = text_with(revealed, lambda: net.nodes["validator"].text("/v1/rounds"))
        for name in ["validator", "miner", "observer"]:
            found |= replies(net.nodes[name], hotkey)
        net.nodes["validator"].cli("backup", "--out", author.root / "backup")
        found["backup"] = gzip.decompress((author.root / "backup").read_bytes())
        observer.cli("package", "download", "--output", out / "package")
    files = contents(out) | {path: path.read_bytes() for path in [net.report, net.output]}
    found |= {path.name: data for path, data in files.items()}
    return found, opened


def marked(found):
    return {name for name, data in found.items() if MARKER.encode() in data}


@overlapping
def test_a_competition_gives_nothing_of_its_set_away(author):
    found, opened = published(author, is_declared=True)
    assert opened == {"own"}
    assert not marked(found)
    assert found["item"] == STAND_IN.encode()
    assert json.loads(found["sample"])["input"] == "packaged"


@overlapping
def test_the_same_competition_leaks_a_set_that_it_does_not_declare(author):
    found, _ = published(author, is_declared=False)
    # The reports have the text of the status too, unless a later timeout has replaced it.
    leaks = {"sample", "reason", "problem", "rounds", "backup", "status"}
    assert marked(found) >= leaks


@pytest.mark.parametrize("sample", [None, "packaged"])
@overlapping
def test_a_scorer_with_only_error_codes_serves_the_packages_sample_or_none(author, sample):
    project = PrivateProject(author, is_competition=True, is_declared=False)
    project.scorer(error_codes=True)
    if sample:
        project.write("sample.json", json.dumps(sample))
        project.declare(include=["sample.json"])
    with project.testnet(project.flag) as net:

        def decided():
            status, text = net.nodes["observer"].request("/v1/tasks/sample")
            # A validator also refuses until it has unpacked the package.
            is_refused = not sample and "inputs are private" in text
            return json.loads(text) if status == 200 or is_refused else None

        author.wait_for_note("task", item=MARKER)
        assert author.wait("a sample or its refusal", decided).get("input") == sample


def test_only_the_sandbox_keeps_an_entry_from_the_set(author):
    project = PrivateProject(author, is_competition=True)
    project.program("entry.py", f"def answer(task): return {project.prying()}")
    project.dev(project.flag, "--sandbox-command=env")
    assert author.seen("score", "answer") == {"own set copy"}


def test_neither_a_package_nor_an_export_takes_a_copy_of_the_set(author):
    project = PrivateProject(author, is_competition=True)
    export = ["testnet", "export", project.schedule(), "--compose"]
    pack = ["package", "pack", project.dir, "--save"]
    author.env["GANGLION_TEST_DATA"] = str(project.item.parent)
    author.cli.call(*pack)
    author.cli.call(*export, "clean")
    copy = project.write("public/renamed", MARKER)
    for words in [pack, [*export, "refused"], project.launch_words()]:
        assert "is a copy of the private" in author.refusal(*words)
    assert marked(contents(author.root)) == {copy, project.item}

    del author.env["GANGLION_TEST_DATA"]
    author.cli.call(*pack)
    author.cli.call(*export, "control")
    assert marked(contents(author.home / "packages")) and marked(contents(author.root / "control"))
    for name in ["clean", "control"]:
        shutil.rmtree(author.root / name)  # It has a copy of the executable.


def test_only_the_named_file_may_be_in_both_sets(author):
    project = PrivateProject(author)
    classes = '["cat", "dog", "bird"]'
    write(project.item.with_name("classes.json"), classes)
    project.write("public/classes.json", classes)
    dev = ["dev", project.dir, "--once", project.flag]
    assert "GANGLION_NOT_SECRET=public/classes.json" in author.refusal(*dev)
    author.env["GANGLION_NOT_SECRET"] = "classes.json,public,public/*"
    assert "public/classes.json would be published" in author.refusal(*dev)

    author.env["GANGLION_NOT_SECRET"] = "public/classes.json"
    project.dev(project.flag)
    project.write("public/renamed", MARKER)
    assert "public/renamed would be published" in author.refusal(*dev)


@overlapping
def test_a_link_to_one_file_keeps_its_name_and_is_hidden_from_miners(author):
    project = PrivateProject(author)
    link = author.root / "test.csv"
    link.symlink_to(project.item)
    load = "@g.setup\ndef load(ctx): note('scorer', name=ctx.data.name, item=read(ctx.data))"
    project.worker("validator.py", load + VALIDATOR)
    project.answer(f"read('{link}') or 'nothing'")

    project.dev(f"--test-data={link}")
    assert author.seen("score", "answer") == {"nothing"}
    assert author.noted("scorer", name="test.csv", item=MARKER)
    with project.launched(f"--test-data={link}"):
        author.wait_for_note("scorer", name="test.csv", item=MARKER)


@overlapping
def test_a_scorer_does_not_see_the_hidden_files_of_a_set(author):
    project = PrivateProject(author)
    seen = "names=' '.join(os.listdir(ctx.data)), item=read(ctx.data / 'item')"
    project.worker("validator.py", f"@g.setup\ndef load(ctx): note('scorer', {seen}){VALIDATOR}")
    dev = ["dev", project.dir, "--once", project.flag]
    plain = author.play(*dev)

    write(project.item.parent / ".ipynb_checkpoints/item", "x")
    said = author.play(*dev)
    assert re.search(r"id \w{16}\.", plain)[0] in said
    assert (author.seen("scorer", "names"), author.seen("scorer", "item")) == ({"item"}, {MARKER})

    with project.launched(project.flag):
        author.wait_for_note("scorer", item=MARKER)
        assert author.seen("scorer", "names") == {"item"}


@pytest.mark.parametrize("is_declared", [True, False])
@overlapping
def test_miners_can_open_only_a_set_that_is_not_declared(author, is_declared):
    project = PrivateProject(author, is_declared=is_declared)
    for name in ["miner", "other"]:
        project.answer(f"'{name}: ' + {project.prying()}", name=f"{name}.py")
    project.tables.append(miner("other", "python3", "other.py"))
    opened = "own" if is_declared else "own set copy"

    project.dev(project.flag)
    assert author.seen("score", "answer") == {f"miner: {opened}", f"other: {opened}"}
    with project.testnet(project.flag):
        author.wait("both answers", lambda: len(author.seen("score", "answer")) > 1)
    assert author.seen("score", "answer") == {f"miner: {opened}", f"other: {opened}"}
    assert author.seen("task", "item") == {MARKER}


@overlapping
def test_an_upgrade_gets_only_the_stand_in_until_it_is_in_force(author):
    project = PrivateProject(author, is_competition=True)
    with project.launched(project.flag) as node:
        in_force = author.wait_for_note("scorer")
        assert in_force["item"] == in_force["direct"] == MARKER

        # Both the node's scorer and that of the launch's play have left a copy.
        copies = list(author.home.rglob("copy"))
        assert [path.read_text() for path in copies] == [MARKER] * 2
        paths = [str(path) for path in [project.item, *copies]]
        probe = f"note('probe', found=any(map(read, {paths})), file=os.path.abspath(__file__))\n"
        project.library(build_script=f"assert read('../public/item')\n{probe}")
        project.require("./lib")
        project.scorer("upgrade")
        source = (project.dir / "validator.py").read_text()
        project.write("validator.py", source.replace("g.serve()", f"{probe}g.serve()"))
        author.play("review", "--try", project.propose(node))

    def place(file):
        places = {f"{author.home}/projects/": "propose", f"{author.home}/nodes/": "node"}
        return next((name for part, name in places.items() if part in file), "review")

    ran = {(place(file), file.split("/")[-1]) for file in author.seen("probe", "file")}
    programs = ["backend.py", "validator.py"]
    assert ran == {(at, name) for at in ["propose", "node", "review"] for name in programs}
    assert not author.noted("probe", found=True)
    assert author.seen("upgrade", "item") == {STAND_IN}


@overlapping
def test_a_validator_without_data_makes_no_tasks_and_says_why(author):
    project = PrivateProject(author)
    why = "needs a private test set"
    assert why in author.refusal(*project.launch_words())
    with project.launched(f"--test-data={project.dir}/../set") as node:
        author.wait_for_note("task", item=MARKER)
        assert "set test_data_id" in author.refusal("subnet", "revise", "marking.marks=4")

    other = Project(author, "other")
    other.write("README.md", MARKER)
    assert "is a copy of the private" in author.refusal(*other.launch_words())

    (settings,) = [it for it in node.directory.glob("*.toml") if "test_data" in it.read_text()]
    assert f'"{project.item.parent}"' in settings.read_text(), "it does not pass the project"
    settings.write_text(re.sub(r"(?m)^test_data.*", "", settings.read_text()))
    with author.watching(node.run()):
        author.wait("the reason", lambda: why in node.text("/v1/node"))
        author.notes.clear()
        epoch = author.wait("the status", node.status)["epoch"]
        author.wait("a whole epoch", lambda: node.get("/v1/status")["epoch"] > epoch + 1)
        assert not author.notes
        assert why in author.cli.attempt("status").stdout


def test_no_program_can_change_the_paths_from_which_a_private_scorer_loads(author):
    project = PrivateProject(author)
    model = write(author.root / "models/model", "weights")
    project.answer("f'{read(MODEL)} {bool(can_write(MODEL))}'", f"MODEL = '{model}'")
    project.dev(project.flag, f"--package-path={model.parent}")
    assert author.seen("score", "answer") == {"weights False"}


def test_dev_names_what_a_newcomer_forgot(author):
    project = Project(author, is_competition=True)
    entry = project.dir / "entry.py"
    assert "--against PATH" in author.cli.call("dev", project.dir, "--once", "--submission", entry)

    project = Project(author, "live")
    project.worker("validator.py", f"@g.setup\ndef load(ctx): return ctx.data / 'x'{VALIDATOR}")
    assert "`public_data`" in author.refusal("dev", project.dir, "--once")


def test_the_scorers_seed_depends_on_the_data(author):
    project = PrivateProject(author)

    def noise(*flags):
        """Plays always have the same public seeds."""
        author.notes.clear()
        author.cli.call("package", "check", project.dir, *flags)
        return author.seen("task", "noise")

    equal, other = write(author.root / "equal/item", MARKER), write(author.root / "other/item", "x")
    drawn = noise(project.flag)
    assert drawn and drawn == noise("--test-data", equal.parent)
    assert drawn.isdisjoint(noise("--test-data", other.parent) | noise())


@overlapping
def test_validators_with_equal_pinned_data_mark_each_other(author):
    project = PrivateProject(author)
    dev = ["dev", project.dir, "--once"]
    (pin,) = re.findall(r"id (\w{16})\.", author.play(*dev, project.flag))
    project.validators = 2
    project.tables.append(("[marking]", {"warm_up": 1}))
    project.schedule()
    assert "set test_data_id" in author.refusal(*dev, project.flag)
    project.declare(test_data_id=pin)
    other = write(author.root / "other/item", "x").parent
    assert f"requires {pin}" in author.refusal(*dev, "--test-data", other)

    with project.testnet(project.flag) as net:

        def have_marked():
            rows = net.nodes["observer"].get("/v1/metagraph")["rows"]
            reports = [row.get("marking") for row in rows if row["role"] == "validator"]
            # Unlike coverage, agreement is unknown until a mark has been compared.
            return [it and it["agreement"]["as_marker"] for it in reports] == [65535] * 2

        author.wait("marks of both validators", have_marked)
    assert author.seen("task", "item") == {MARKER}


READERS = {
    "at its start": "read('data/cat.png')" + VALIDATOR,
    "only in score": VALIDATOR.replace("return 0.5", "return read('data/cat.png') and 0.5"),
    "natively": "import ctypes; assert ctypes.CDLL(None).open(b'data/cat.png', 0) > 0" + VALIDATOR,
    "never": VALIDATOR,
}


@pytest.mark.skipif("sys.platform != 'linux'", reason="only Linux reports which files are read")
@pytest.mark.parametrize("when", READERS)
def test_dev_warns_of_photographs_that_the_scorer_reads_but_not_of_a_miners_weights(author, when):
    project = Project(author)
    for name in ["cat.png", "early.bin", "late.bin"]:
        project.write(f"data/{name}", name)
    project.declare(include=["*.py", "data/*"])
    project.answer("early + read('data/late.bin')", "early = read('data/early.bin')")
    project.worker("validator.py", READERS[when])
    found = re.findall(r"read (\d+) packaged data files?, such as (\S+),", project.dev())
    assert found == ([] if when == "never" else [("1", "data/cat.png")])


def test_a_private_scorer_has_a_temporary_directory_of_its_own_that_fits_sockets(author):
    project = PrivateProject(author)
    uses = "import multiprocessing as m\nm.get_context('fork').Manager().shutdown()\n"
    project.worker("validator.py", f"{uses}assert os.environ['TMPDIR'] != '/dev/shm'\n{VALIDATOR}")
    project.dev(project.flag, f"--home={author.root / ('long' * 20)}")
    assert author.seen("score", "answer") == {"miner"}


def test_dev_warns_of_a_scorer_that_ignores_ctx_data_and_of_a_broken_sample(author):
    project = PrivateProject(author)
    project.write("sample.json", "[1, 2]")
    assert not re.search("by its path|no sample", project.dev())

    project.write("sample.json", "[1, 2,")
    project.worker("validator.py", f"read('public/item')\n{VALIDATOR}")
    for flags in [], [project.flag]:
        said = project.dev(*flags)
        assert "read the public public/item by its path" in said
        assert "sample.json is not one JSON value" in said


@pytest.mark.parametrize("flags", [[], ["--competition"], ["--episodes"]], ids=str)
def test_the_templates_draw_no_warning_about_their_data(author, flags):
    if flags:
        require_bubblewrap()
    author.cli.call("create", "new", *flags)
    file = author.root / "new/testnet.toml"
    file.write_text(re.sub(r'(time_limit|_time) = "\w+"', r'\1 = "10m"', file.read_text()))
    (track,) = author.cli.json("dev", "new", "--once")["tracks"]
    assert not re.search("packaged|repeated|least_score|private", str(track["warnings"]))


@pytest.mark.parametrize(
    ("task", "repeated"),
    [
        ("rng.randrange(2), 0", ["inputs"]),
        ("rng.random(), 'a clean photograph' * 4", ["secrets"]),
        ("rng.random(), 'a label'", []),
    ],
)
def test_dev_warns_of_tasks_that_repeat(author, task, repeated):
    project = Project(author)
    project.worker("validator.py", VALIDATOR.replace("rng.getrandbits(48), 0", task))
    assert re.findall(r"\d+ of \d+ (\w+) repeated", project.dev()) == repeated


def test_dev_warns_of_a_track_without_least_score(author):
    project = Project(author)
    project.tables = [
        ("[manifest.tracks.guarded]", {"share": 0.5, "least_score": 0.1}),
        ("[manifest.tracks.open]", {"share": 0.5}),
        *(miner(name, "python3", "miner.py", track=name) for name in ["guarded", "open"]),
    ]
    assert re.findall(r"track (\w+) has no least_score", project.dev()) == ["open"]
