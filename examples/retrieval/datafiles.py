"""Reads and writes the data files, which have two columns with a tab between them."""

from pathlib import Path

PROJECT = Path(__file__).resolve().parent
PASSAGES = PROJECT / "data/passages.tsv"
TRAINING = PROJECT / "data/train.tsv"
# The only file of a test set, whether that is the stand-in or a private one.
QUERIES = "queries.tsv"
# The number of passages in an answer.
RESULTS = 10

Row = tuple[str, str]


def read_rows(file: Path) -> list[Row]:
    """Returns the rows below the header."""
    lines = file.read_text(encoding="utf-8").splitlines()[1:]
    return [(first, second) for first, second in (line.split("\t") for line in lines)]


def write_rows(file: Path, header: Row, rows: list[Row]) -> None:
    file.parent.mkdir(parents=True, exist_ok=True)
    lines = [f"{first}\t{second}\n" for first, second in [header, *rows]]
    file.write_text("".join(lines), encoding="utf-8")


def read_passages() -> tuple[list[str], list[str]]:
    """Returns the passages' titles, and the texts that a model embeds."""
    rows = read_rows(PASSAGES)
    return [title for title, _ in rows], [f"{title}: {text}" for title, text in rows]
