"""Support for pydantic 2, which is imported only if the worker's own hints use it.

pydantic treats a `bytes` field as UTF-8 text. Here it is base64, as everywhere else in the SDK.
"""

import base64
import functools
from collections.abc import Callable
from typing import Annotated, Any, get_args, get_origin

_Leaf = Callable[[Any, bool], Any]
_ERRORS_MAX = 10_000


def is_model(hint: Any) -> bool:
    """Returns whether `hint` is a pydantic model class."""
    return isinstance(hint, type) and hasattr(hint, "model_fields") and hasattr(hint, "model_dump")


def is_ndarray(hint: Any) -> bool:
    """Returns whether `hint` is numpy's `ndarray` or `NDArray`, without importing numpy."""
    cls = get_origin(hint) or hint
    if type(cls).__name__ == "TypeAliasType":
        cls = get_origin(cls.__value__) or cls.__value__
    return isinstance(cls, type) and (cls.__module__, cls.__name__) == ("numpy", "ndarray")


def has_constraints(hint: Any) -> bool:
    """Returns whether `hint` is `Annotated` with metadata that pydantic enforces."""
    if get_origin(hint) is not Annotated:
        return False
    packages = {type(item).__module__.partition(".")[0] for item in get_args(hint)[1:]}
    return not packages.isdisjoint({"pydantic", "annotated_types"})


def validator(hint: Any) -> Callable[[Any], Any]:
    """Returns a function that converts a JSON value to `hint` or raises ValueError."""
    import pydantic

    adapter = pydantic.TypeAdapter(hint)

    def validate(value: Any) -> Any:
        try:
            return adapter.validate_python(_map_bytes(hint, value, _from_base64))
        except pydantic.ValidationError as error:
            # Listing them takes seconds and gigabytes if every item of a long list is wrong.
            if error.error_count() > _ERRORS_MAX:
                raise ValueError(f"{error.error_count()} values do not fit") from None
            first = error.errors()[0]
            path = ".".join(map(str, first["loc"]))
            raise ValueError(f"{path}: {first['msg']}" if path else first["msg"]) from None

    return validate


def dump(model: Any, fallback: Callable[[Any], Any] | None = None) -> Any:
    """Returns the JSON value of a model instance."""
    from pydantic_core import to_jsonable_python

    value = _map_bytes(type(model), model.model_dump(by_alias=True), _to_base64)
    return to_jsonable_python(value, inf_nan_mode="constants", fallback=fallback or to_list)


def to_list(value: Any) -> Any:
    """Returns the Python value of an array or of one of its scalars."""
    if not hasattr(value, "tolist"):
        raise TypeError(f"a value of type {type(value).__name__} cannot be sent as JSON")
    plain = value.tolist()
    # numpy's longdouble has no Python type, and returns itself.
    return float(plain) if type(plain) is type(value) else plain


def _from_base64(value: Any, has_encoder: bool) -> Any:
    if has_encoder or not isinstance(value, str):
        return value
    return base64.b64decode(value, validate=True)


def _to_base64(value: Any, has_encoder: bool) -> Any:
    if has_encoder or not isinstance(value, bytes):
        return value
    return base64.b64encode(value).decode("ascii")


@functools.cache
def _fields(model: Any) -> dict[str, Any]:
    fields = model.model_fields.items()
    return {field.alias or name: field.rebuild_annotation() for name, field in fields}


def map_fields(hint: Any, value: Any, leaf: Callable[[Any, Any], Any]) -> Any:
    """Applies `leaf(hint, part)` to the parts of `value` declared as arrays, bytes or Any."""
    origin, args = get_origin(hint), get_args(hint)
    if hint is Any or hint is bytes or is_ndarray(hint):
        return leaf(hint, value)
    if origin is Annotated:
        has_encoder = any(hasattr(item, "encoder") for item in args[1:])
        return value if has_encoder else map_fields(args[0], value, leaf)
    if is_model(hint):
        fields = _fields(hint)
        if hint.__pydantic_root_model__:
            return map_fields(fields["root"], value, leaf)
        if isinstance(value, dict):
            return {key: map_fields(fields.get(key), item, leaf) for key, item in value.items()}
        return value
    if all(arg in (bool, int, float, str) for arg in args):
        return value
    if not isinstance(origin, type) or origin.__name__.startswith("Union"):
        present = [arg for arg in args if arg is not type(None)]
        return map_fields(present[0], value, leaf) if len(present) == 1 else value
    value = leaf(origin, value)  # A container may itself be a packed array.
    if isinstance(value, dict):
        return {key: map_fields(args[-1], item, leaf) for key, item in value.items()}
    if isinstance(value, list):
        fixed = origin is tuple and Ellipsis not in args and len(args) == len(value)
        return [map_fields(args[i if fixed else 0], item, leaf) for i, item in enumerate(value)]
    return value


def _map_bytes(hint: Any, value: Any, leaf: _Leaf) -> Any:
    """Applies `leaf` to the parts of `value` that `hint` declares as bytes."""
    args = get_args(hint)
    if hint is bytes:
        return leaf(value, False)
    if get_origin(hint) is Annotated:
        has_encoder = any(hasattr(item, "encoder") for item in args[1:])
        return leaf(value, True) if has_encoder else _map_bytes(args[0], value, leaf)
    if is_model(hint):
        fields = _fields(hint)
        if hint.__pydantic_root_model__:
            return _map_bytes(fields["root"], value, leaf)
        if isinstance(value, dict):
            return {key: _map_bytes(fields.get(key), item, leaf) for key, item in value.items()}
        return value
    if not any(arg is bytes or get_args(arg) or is_model(arg) for arg in args):
        return value
    if not isinstance(get_origin(hint), type) or get_origin(hint).__name__.startswith("Union"):
        present = [arg for arg in args if arg is not type(None)]
        return _map_bytes(present[0], value, leaf) if len(present) == 1 else value
    if isinstance(value, dict):
        return {key: _map_bytes(args[-1], item, leaf) for key, item in value.items()}
    if isinstance(value, list | tuple):
        fixed = get_origin(hint) is tuple and Ellipsis not in args and len(args) == len(value)
        return [_map_bytes(args[i if fixed else 0], item, leaf) for i, item in enumerate(value)]
    return value
