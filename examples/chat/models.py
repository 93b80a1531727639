"""Downloads small models from Hugging Face and converts them to GGUF files for llama-server.

Prints the path of each file. A file that already exists is kept.
"""

import argparse
import os
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path

from convert import CHECKPOINT_FILES, PRECISIONS, ConversionError, convert
from huggingface_hub import hf_hub_download
from tqdm import tqdm

DEFAULT_PRECISION = "q8_0"


@dataclass(frozen=True)
class Model:
    repository: str
    # A fixed commit keeps the file's digest the same when the repository changes.
    revision: str
    fixed_precision: str | None = None


MODELS = {
    "135m": Model(
        "HuggingFaceTB/SmolLM2-135M-Instruct", "12fd25f77366fa6b3b4b768ec3050bf629380bac"
    ),
    "360m": Model(
        "HuggingFaceTB/SmolLM2-360M-Instruct", "a10cc1512eabd3dde888204e902eca88bddb4951"
    ),
    "minilm": Model(
        "sentence-transformers/all-MiniLM-L6-v2", "1110a243fdf4706b3f48f1d95db1a4f5529b4d41", "f16"
    ),
}


class DownloadError(Exception):
    """A checkpoint could not be downloaded."""


def default_dir() -> Path:
    return Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "ganglion" / "models"


def download(model: Model) -> Path:
    """Returns the checkpoint's directory in the Hugging Face cache."""
    try:
        # The default progress bar is hidden when stderr is a pipe.
        paths = [
            hf_hub_download(model.repository, file, revision=model.revision, tqdm_class=tqdm)
            for file in CHECKPOINT_FILES
        ]
    except Exception as error:  # The client's network errors differ between its versions.
        raise DownloadError(f"cannot download {model.repository}: {error}") from error
    return Path(paths[0]).parent


def ensure(name: str, precision: str = DEFAULT_PRECISION, dir: Path | None = None) -> Path:
    """Returns the absolute path of a model's GGUF file, and creates the file if it is missing.

    Raises ValueError, DownloadError, ConversionError or OSError.
    """
    if name not in MODELS:
        raise ValueError(f"unknown model {name!r}: expected one of {', '.join(MODELS)}")
    if precision not in PRECISIONS:
        raise ValueError(f"unknown precision {precision!r}: expected {' or '.join(PRECISIONS)}")
    model = MODELS[name]
    precision = model.fixed_precision or precision
    path = Path(dir or default_dir()).absolute() / f"{name}-{precision}.gguf"
    if path.is_file():
        return path

    path.parent.mkdir(parents=True, exist_ok=True)
    # The rename is atomic, so an interrupted or concurrent run never exposes a partial file.
    with tempfile.TemporaryDirectory(prefix=f".{path.stem}-", dir=path.parent) as scratch:
        print(f"Preparing {path.name} from {model.repository}", file=sys.stderr)
        partial = Path(scratch) / path.name
        convert(download(model), partial, model.repository, precision)
        with partial.open("r+b") as file:
            os.fsync(file.fileno())
        partial.replace(path)
    return path


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument(
        "names",
        nargs="+",
        choices=MODELS,
        metavar="NAME",
        help=", ".join(f"{name} ({model.repository})" for name, model in MODELS.items()),
    )
    parser.add_argument(
        "--dir",
        type=Path,
        help="output directory (default: ganglion/models in $XDG_CACHE_HOME or ~/.cache)",
    )
    parser.add_argument(
        "--precision",
        choices=PRECISIONS,
        default=DEFAULT_PRECISION,
        help="precision of the weights; minilm is always f16 (default: %(default)s)",
    )
    args = parser.parse_args()
    try:
        for name in args.names:
            print(ensure(name, args.precision, args.dir), flush=True)
    except (ConversionError, DownloadError, OSError) as error:
        sys.exit(f"error: {error}")
    except KeyboardInterrupt:
        sys.exit(130)


if __name__ == "__main__":
    main()
