"""Converts SmolLM2 and MiniLM checkpoints from safetensors to GGUF, without PyTorch.

The output depends only on the checkpoint, the name and the precision, so every machine
produces the same bytes and a subnet can pin their digest.
"""

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import gguf
import numpy as np
from numpy.typing import NDArray
from tqdm import tqdm

CHECKPOINT_FILES = ("config.json", "tokenizer.json", "tokenizer_config.json", "model.safetensors")
PRECISIONS = {
    "q8_0": (gguf.GGMLQuantizationType.Q8_0, gguf.LlamaFileType.MOSTLY_Q8_0),
    "f16": (gguf.GGMLQuantizationType.F16, gguf.LlamaFileType.MOSTLY_F16),
}
ARCHITECTURES = {"llama": gguf.MODEL_ARCH.LLAMA, "bert": gguf.MODEL_ARCH.BERT}

# NumPy has no bfloat16, so those values are read as integers and widened.
DTYPES = {"BF16": "<u2", "F16": "<f2", "F32": "<f4"}
# Mean pooling uses neither BERT's pooler nor its table of position numbers.
UNUSED_TENSORS = ("pooler.", "embeddings.position_ids")
# llama.cpp adds these matrices to float32 activations, so they must be float32 too.
FLOAT32_MATRICES = ("position_embd.weight", "token_types.weight")

Json = dict[str, Any]
Tensor = NDArray[np.float32]


class ConversionError(Exception):
    """The checkpoint is damaged or is not of a supported kind."""


def read_json(path: Path) -> Json:
    return dict(json.loads(path.read_bytes()))


def read_tensors(path: Path) -> Iterator[tuple[str, Tensor]]:
    """Yields the used tensors of a safetensors file as float32, in name order."""
    data = np.memmap(path, dtype=np.uint8, mode="r")
    body = 8 + int.from_bytes(data[:8].tobytes(), "little")
    if body > len(data):
        raise ValueError(f"{path.name} is truncated or is not a safetensors file")
    header = json.loads(data[8:body].tobytes())
    names = sorted(name for name in header if not name.startswith(("__", *UNUSED_TENSORS)))
    for name in tqdm(names, desc="Converting", unit=" tensors", mininterval=1):
        entry = header[name]
        if entry["dtype"] not in DTYPES:
            raise ValueError(f"tensor {name} has the unsupported type {entry['dtype']}")
        start, end = entry["data_offsets"]
        if body + end > len(data):
            raise ValueError(f"{path.name} is truncated")
        values = np.asarray(data[body + start : body + end]).view(DTYPES[entry["dtype"]])
        if entry["dtype"] == "BF16":
            values = (values.astype(np.uint32) << 16).view(np.float32)
        yield name, values.astype(np.float32, copy=False).reshape(entry["shape"])


def interleave_rotary(weight: Tensor, head_size: int) -> Tensor:
    """Reorders each head's rows from two halves to the adjacent pairs that llama.cpp rotates."""
    halves = weight.reshape(-1, 2, head_size // 2, weight.shape[1])
    return halves.transpose(0, 2, 1, 3).reshape(weight.shape)


def read_vocabulary(tokenizer: Json) -> tuple[list[str], list[gguf.TokenType]]:
    """Returns the text and the type of every token, in id order."""
    ids = tokenizer["model"]["vocab"]
    tokens = sorted(ids, key=ids.get)
    special = {token["content"] for token in tokenizer["added_tokens"] if token["special"]}
    types = [gguf.TokenType.CONTROL if t in special else gguf.TokenType.NORMAL for t in tokens]
    return tokens, types


def add_dimensions(writer: gguf.GGUFWriter, config: Json) -> None:
    writer.add_block_count(config["num_hidden_layers"])
    writer.add_context_length(config["max_position_embeddings"])
    writer.add_embedding_length(config["hidden_size"])
    writer.add_feed_forward_length(config["intermediate_size"])
    writer.add_head_count(config["num_attention_heads"])


def add_smollm(writer: gguf.GGUFWriter, config: Json, tokenizer: Json, settings: Json) -> None:
    """Adds the attention settings, byte-pair tokenizer and chat template of SmolLM2."""
    writer.add_head_count_kv(config["num_key_value_heads"])
    writer.add_layer_norm_rms_eps(config["rms_norm_eps"])
    writer.add_rope_freq_base(float(config["rope_theta"]))
    writer.add_rope_dimension_count(config["hidden_size"] // config["num_attention_heads"])

    tokens, types = read_vocabulary(tokenizer)
    writer.add_tokenizer_model("gpt2")
    writer.add_tokenizer_pre("smollm")
    writer.add_token_list(tokens)
    writer.add_token_types(types)
    writer.add_token_merges(tokenizer["model"]["merges"])
    writer.add_bos_token_id(tokens.index(settings["bos_token"]))
    writer.add_eos_token_id(tokens.index(settings["eos_token"]))
    writer.add_unk_token_id(tokens.index(settings["unk_token"]))
    writer.add_pad_token_id(tokens.index(settings["pad_token"]))
    # The chat template writes the first token itself.
    writer.add_add_bos_token(False)
    writer.add_add_space_prefix(False)
    writer.add_chat_template(settings["chat_template"])


def respell_wordpiece(token: str) -> str:
    """WordPiece marks the continuation of a word, whereas llama.cpp marks its start."""
    return token[2:] if token.startswith("##") else "\u2581" + token


def add_minilm(writer: gguf.GGUFWriter, config: Json, tokenizer: Json, settings: Json) -> None:
    """Adds the attention settings, mean pooling and WordPiece tokenizer of MiniLM."""
    writer.add_layer_norm_eps(config["layer_norm_eps"])
    writer.add_causal_attention(False)
    writer.add_pooling_type(gguf.PoolingType.MEAN)

    tokens, types = read_vocabulary(tokenizer)
    writer.add_tokenizer_model("bert")
    writer.add_token_list(
        [
            token if kind == gguf.TokenType.CONTROL else respell_wordpiece(token)
            for token, kind in zip(tokens, types, strict=True)
        ]
    )
    writer.add_token_types(types)
    writer.add_token_type_count(config["type_vocab_size"])
    writer.add_bos_token_id(tokens.index(settings["cls_token"]))
    writer.add_eos_token_id(tokens.index(settings["sep_token"]))
    writer.add_sep_token_id(tokens.index(settings["sep_token"]))
    writer.add_unk_token_id(tokens.index(settings["unk_token"]))
    writer.add_pad_token_id(tokens.index(settings["pad_token"]))
    writer.add_mask_token_id(tokens.index(settings["mask_token"]))


def add_tensors(writer: gguf.GGUFWriter, path: Path, config: Json, precision: str) -> None:
    """Adds the weights: matrices at the given precision and vectors as float32."""
    names = gguf.TensorNameMap(ARCHITECTURES[config["model_type"]], config["num_hidden_layers"])
    head_size = config["hidden_size"] // config["num_attention_heads"]
    matrix_type, _ = PRECISIONS[precision]
    for source_name, tensor in read_tensors(path):
        name = names.get_name(source_name, try_suffixes=(".weight", ".bias"))
        if name is None:
            raise ValueError(f"unknown tensor {source_name}")
        if config["model_type"] == "llama" and name.endswith(("attn_q.weight", "attn_k.weight")):
            tensor = interleave_rotary(tensor, head_size)
        if tensor.ndim == 1 or name in FLOAT32_MATRICES:
            writer.add_tensor(name, tensor)
        else:
            writer.add_tensor(name, gguf.quantize(tensor, matrix_type), raw_dtype=matrix_type)


def prepare(checkpoint: Path, name: str, precision: str) -> gguf.GGUFWriter:
    """Returns a writer that contains the whole converted model."""
    config = read_json(checkpoint / "config.json")
    kind = config["model_type"]
    if kind not in ARCHITECTURES:
        raise ValueError(f"unsupported model type {kind!r}")
    tokenizer = read_json(checkpoint / "tokenizer.json")
    settings = read_json(checkpoint / "tokenizer_config.json")

    writer = gguf.GGUFWriter(None, kind)
    writer.add_name(name)
    writer.add_file_type(PRECISIONS[precision][1])
    writer.add_quantization_version(gguf.GGML_QUANT_VERSION)
    add_dimensions(writer, config)
    add_model = add_smollm if kind == "llama" else add_minilm
    add_model(writer, config, tokenizer, settings)
    add_tensors(writer, checkpoint / "model.safetensors", config, precision)
    return writer


def convert(checkpoint: Path, output: Path, name: str, precision: str) -> None:
    """Writes the model in the directory `checkpoint` to the GGUF file `output`."""
    if precision not in PRECISIONS:
        raise ValueError(f"unknown precision {precision!r}: expected {' or '.join(PRECISIONS)}")
    try:
        writer = prepare(checkpoint, name, precision)
    except KeyError as error:
        raise ConversionError(f"cannot convert {checkpoint}: missing field {error}") from error
    except (ValueError, gguf.QuantError) as error:
        raise ConversionError(f"cannot convert {checkpoint}: {error}") from error
    try:
        writer.write_header_to_file(output)
        writer.write_kv_data_to_file()
        writer.write_tensors_to_file()
    finally:
        writer.close()
