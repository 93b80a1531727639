"""Conversion between JSON and hinted Python values."""

import enum
import json
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from datetime import date
from typing import Annotated, Literal, NamedTuple, NewType, Optional

import numpy
import pydantic
import pytest
from numpy.typing import NDArray
from typing_extensions import NotRequired, TypedDict

from ganglion_sdk._hints import Mismatch, converter
from ganglion_sdk._json import encode

Id = NewType("Id", int)


class Color(enum.Enum):
    RED = "red"


class Point(NamedTuple):
    x: int
    y: float


class Query(TypedDict):
    text: str
    limit: "NotRequired[int]"


@dataclass
class Tree:
    data: bytes
    children: list["Tree"] = field(default_factory=list)

    def __post_init__(self):
        if self.data == b"no":
            raise ValueError("refused by the class")


class Picture(pydantic.BaseModel):
    data: bytes
    quality: int = pydantic.Field(le=100, alias="q")


class Album(pydantic.BaseModel):
    pictures: list[Picture]
    cover: bytes | None
    encoded: pydantic.Base64Bytes
    day: date


PICTURE = {"data": "/wA=", "q": 9}
ALBUM = {"pictures": [PICTURE], "cover": "/w==", "encoded": "/w==", "day": "2020-01-02"}


@pytest.mark.parametrize(
    ("hint", "wire", "value"),
    [
        (float, 2, 2.0),
        (bytes, "/wA=", b"\xff\0"),
        (Id, 3, 3),
        (Annotated[int, "note"], 3, 3),
        (Optional[int], None, None),  # noqa: UP045 (the old spelling is under test)
        (int | list[bytes], ["YQ=="], [b"a"]),
        (Literal["a", 1], 1, 1),
        (Color, "red", Color.RED),
        (list, [1, "a"], [1, "a"]),
        (Sequence[float], [1.5, 2], [1.5, 2.0]),
        (tuple[int, ...], [1, 2], (1, 2)),
        (tuple[int, bytes], [1, "YQ=="], (1, b"a")),
        (set[int], [1, 2], {1, 2}),
        (Mapping[int, bytes], {"1": "YQ=="}, {1: b"a"}),
        (Point, [1, 2.5], Point(1, 2.5)),
        (Query, {"text": "a"}, {"text": "a"}),
        (Tree, {"data": "", "children": [{"data": "", "children": []}]}, Tree(b"", [Tree(b"")])),
        (list[Picture], [PICTURE], [Picture(data=b"\xff\0", q=9)]),
    ],
)
def test_values_convert_in_both_directions(hint, wire, value):
    converted = converter(hint, "input")(wire)
    assert converted == value
    assert type(converted) is type(value)
    assert json.loads(encode(converted)) == wire


def test_bytes_are_base64_throughout_a_pydantic_model():
    album = converter(Album, "input")(ALBUM)
    assert (album.pictures[0].data, album.cover, album.encoded) == (b"\xff\0", b"\xff", b"\xff")
    assert json.loads(encode(album)) == ALBUM


@pytest.mark.parametrize(
    ("hint", "wire", "message"),
    [
        (int, True, "input: expected an integer, got a boolean"),
        (int, 1.0, "input: expected an integer, got a number"),
        (float, 10**400, "input: expected a finite number"),
        (list[float], [1.0, float("inf")], "input[1]: expected a finite number"),
        (list[int], [1, True], "input[1]: expected an integer"),
        (list[str], "ab", "input: expected an array, got a string"),
        (bytes, "é", "input: invalid base64"),
        (Literal[1], True, "input: expected one of 1"),
        (int | None, "", "expected an integer, got a string; or expected null"),
        (Query | None, {"text": 1}, "input.text: expected a string"),
        (Query, {"limit": 1}, "input.text: missing"),
        (tuple[int, int], [1], "input: expected 2 items, got 1"),
        (set, [[1]], "unhashable"),
        (dict[str, int], {"a": None}, "input['a']: expected an integer, got null"),
        (Tree, {"data": "", "children": [{}]}, "input.children[0].data: missing"),
        (Tree, {"data": "bm8="}, "input: refused by the class"),
        (Picture, {**PICTURE, "q": 101}, "input: q: Input should be less than or equal to 100"),
        (Annotated[str, pydantic.Field(max_length=1)], "ab", "at most 1 character"),
        (numpy.ndarray, ["a"], "input: expected an array of numbers"),
        (NDArray[numpy.uint8], [256], "input: expected numbers that fit uint8"),
        (NDArray[numpy.float32], [1e300], "input: expected finite numbers"),
    ],
)
def test_a_mismatch_names_the_place(hint, wire, message):
    with pytest.raises(Mismatch, match=re.escape(message)):
        converter(hint, "input")(wire)


def test_numpy_values():
    array = converter(NDArray[numpy.float32], "input")([[1, 2], [3, 4]])
    assert (array.dtype, array.shape) == (numpy.float32, (2, 2))
    value = {"a": array, "b": numpy.int64(3), "c": numpy.bool_(True), "d": numpy.float32(0.5)}
    assert encode(value) == b'{"a":[[1.0,2.0],[3.0,4.0]],"b":3,"c":true,"d":0.5}'


def test_nan_is_refused_in_arrays_and_models():
    model = pydantic.create_model("Model", value=(float, ...))
    for value in (numpy.array([numpy.nan]), model(value=float("nan"))):
        with pytest.raises(ValueError, match="NaN and infinity"):
            encode(value)


def test_text_is_compact_and_a_lone_surrogate_stays_valid_json():
    assert encode("é\n\ud800") == '"é\\n\\ud800"'.encode()
