"""Downloads all-MiniLM-L6-v2 in ONNX form from the Hugging Face Hub, as a valid entry."""

import argparse
import shutil
from pathlib import Path

from huggingface_hub import hf_hub_download

MODEL = "Xenova/all-MiniLM-L6-v2"
# A fixed revision gives every contestant the same baseline as the founder.
REVISION = "751bff37182d3f1213fa05d7196b954e230abad9"
FILES = ("tokenizer.json", "onnx/model.onnx")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=Path, help="the model folder to write, such as `baseline`")
    folder = parser.parse_args().folder

    for name in FILES:
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(hf_hub_download(MODEL, name, revision=REVISION), folder / name)
    print(f"Saved {MODEL} in {folder}.")


if __name__ == "__main__":
    main()
