"""Picks the candidate whose features in a pretrained network are closest to the crop's."""

import argparse

import timm
import torch
from huggingface_hub import hf_hub_download
from task import TASK, Question
from tqdm import tqdm

import ganglion_sdk

DEFAULT_MODEL = "timm/resnet18.a1_in1k"
# A ResNet's stage 3 responds to textures and shapes; stage 4 is tuned to ImageNet's classes.
STAGE = 3


class Encoder:
    def __init__(self, model: str = DEFAULT_MODEL, threads: int = 1) -> None:
        torch.set_num_threads(threads)
        # Fill the cache first: timm's progress bar is hidden when stderr is a pipe, as it is
        # under a node.
        hf_hub_download(model, "model.safetensors", tqdm_class=tqdm)
        self.network = timm.create_model(
            f"hf-hub:{model}", pretrained=True, features_only=True, out_indices=[STAGE]
        ).eval()
        config = timm.data.resolve_model_data_config(self.network)
        self.mean, self.std = torch.tensor(config["mean"]), torch.tensor(config["std"])

    def best_match(self, question: Question) -> int:
        pixels = (torch.from_numpy(question.pixels()) / 255 - self.mean) / self.std
        with torch.inference_mode():
            features = self.network(pixels.permute(0, 3, 1, 2))[0].mean(dim=(2, 3))
        return int(torch.cosine_similarity(features[1:], features[:1]).argmax())


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--model", default=DEFAULT_MODEL, help="timm ResNet on the Hub")
    parser.add_argument("--threads", type=int, default=1, help="inference threads (default: 1)")
    args = parser.parse_args()
    encoder = Encoder(args.model, args.threads)

    @ganglion_sdk.miner
    def answer(question: Question) -> int:
        return encoder.best_match(question)

    ganglion_sdk.serve(answer, task=TASK, name=args.model)


if __name__ == "__main__":
    main()
