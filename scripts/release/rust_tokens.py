"""Rust source as trees of tokens, and the expansion of `macro_rules!` macros."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

TOKEN = re.compile(
    r"""\s*(?:
        //.* | (?P<comment>/\*)
      | (?P<literal>[bc]?r(?P<hashes>\#*)"[\s\S]*?"(?P=hashes) | [bc]?"(?:[^"\\]|\\[\s\S])*"
            | b?'(?:[^'\\]|\\.[^']*)')
      | (?:r\#)?(?P<token>'?\w+ | :: | -> | => | \S)
    )""",
    re.VERBOSE,
)
COMMENT_EDGE = re.compile(r"/\*|\*/")
DOC_COMMENT = re.compile(r"\s*///(?!/)")


class ScanError(Exception):
    """Source that the scan cannot follow."""


@dataclass
class Group:
    """Tokens between brackets."""

    bracket: str
    tokens: "Tokens"


Tokens = list[str | Group]
# A variable's tokens, or inside a repetition a tuple with one such value for each round.
Bindings = dict[str, Any]
DOC: Tokens = ["#", Group("[", ["doc", "=", '""'])]


def tokenize(source: str) -> Tokens:
    """Doc comments become attributes, as they do for macros. Other comments are dropped."""
    stack: list[Tokens] = [[]]
    at = 0
    while found := TOKEN.match(source, at):
        at, token = found.end(), found["token"] or found["literal"]
        if found["comment"]:
            depth = 1
            while depth and (edge := COMMENT_EDGE.search(source, at)):
                at, depth = edge.end(), depth + (1 if edge[0] == "/*" else -1)
        elif token is None:
            stack[-1] += DOC if DOC_COMMENT.match(found[0]) else []
        elif token in ("(", "[", "{"):
            group = Group(token, [])
            stack[-1].append(group)
            stack.append(group.tokens)
        elif token in (")", "]", "}"):
            stack.pop()
            if not stack:
                break
        else:
            stack[-1].append(token)
    if len(stack) != 1:
        raise ScanError("unbalanced brackets")
    return stack[0]


def inside(token: str | Group) -> Tokens:
    return token.tokens if isinstance(token, Group) else []


def flat(tokens: Tokens) -> Iterator[str]:
    for token in tokens:
        yield from flat(token.tokens) if isinstance(token, Group) else [token]


def outside_generics(tokens: Tokens) -> Tokens:
    """Drops everything between angle brackets, except in a value after `=`."""
    kept: Tokens = []
    depth, is_value = 0, False
    for token in tokens:
        if token in ("<", ">") and not is_value:
            depth += 1 if token == "<" else -1
        elif depth == 0:
            is_value = token == "=" or (is_value and token != ",")
            kept.append(token)
    return kept


def split(tokens: Tokens, separator: str) -> list[Tokens]:
    parts: list[Tokens] = [[]]
    for token in tokens:
        if token == separator:
            parts.append([])
        else:
            parts[-1].append(token)
    return [part for part in parts if part]


def _repetition(tokens: Tokens, at: int) -> tuple[Tokens, Tokens, int]:
    """The body, separator and end of the `$(...)` at an index."""
    separator = [] if tokens[at + 2] in ("*", "+", "?") else [tokens[at + 2]]
    return inside(tokens[at + 1]), separator, at + 3 + len(separator)


def _fragment_end(kind: str, tokens: Tokens, at: int) -> int | None:
    first = tokens[at] if at < len(tokens) else ""
    if kind == "vis":
        is_scoped = at + 1 < len(tokens) and isinstance(tokens[at + 1], Group)
        return at + 1 + is_scoped if first == "pub" else at
    if kind in ("ident", "literal"):
        start = r"[^\W\d]\w*$" if kind == "ident" else r"""\d|\w*#*["']|true$|false$"""
        return at + 1 if isinstance(first, str) and re.match(start, first) else None
    if kind in ("tt", "block", "lifetime"):
        return at + 1 if first else None
    is_type = kind in ("ty", "path")
    ends = (",", ";", "=>", "=") if is_type else (",", ";", "=>")
    end, depth = at, 0
    while end < len(tokens) and (depth or tokens[end] not in ends):
        depth += is_type * ((tokens[end] == "<") - (tokens[end] == ">"))
        end += 1
    return end if end > at else None


def _match(pattern: Tokens, tokens: Tokens, at: int, bound: Bindings) -> int | None:
    """Matches from an index on, and returns the end of the match."""
    step = 0
    while step < len(pattern):
        part = pattern[step]
        if part == "$" and isinstance(pattern[step + 1], Group):
            body, separator, step = _repetition(pattern, step)
            rounds: list[Bindings] = []
            start = at
            while (end := _match(body, tokens, start, one := Bindings())) not in (None, start):
                assert end is not None
                rounds.append(one)
                at, start = end, end + len(separator)
                if tokens[at:start] != separator:
                    break
            bound |= {name: tuple(one[name] for one in rounds) for name in _variables(body)}
        elif part == "$":
            end = _fragment_end(str(pattern[step + 3]), tokens, at)
            if end is None:
                return None
            bound[str(pattern[step + 1])] = tokens[at:end]
            at, step = end, step + 4
        elif at < len(tokens) and _matches_token(part, tokens[at], bound):
            at, step = at + 1, step + 1
        else:
            return None
    return at


def _matches_token(part: str | Group, token: str | Group, bound: Bindings) -> bool:
    if isinstance(part, Group) and isinstance(token, Group) and part.bracket == token.bracket:
        return _match(part.tokens, token.tokens, 0, bound) == len(token.tokens)
    return part == token


def _variables(tokens: Tokens) -> Iterator[str]:
    for at, token in enumerate(tokens):
        if isinstance(token, Group):
            yield from _variables(token.tokens)
        elif at and tokens[at - 1] == "$":
            yield token


def _substitute(body: Tokens, bound: Bindings) -> Tokens:
    out: Tokens = []
    at = 0
    while at < len(body):
        token = body[at]
        if token != "$":
            if isinstance(token, Group):
                token = Group(token.bracket, _substitute(token.tokens, bound))
            out.append(token)
            at += 1
        elif isinstance(name := body[at + 1], str):
            out += bound.get(name, [name])
            at += 2
        else:
            inner, separator, at = _repetition(body, at)
            names = [one for one in _variables(inner) if isinstance(bound.get(one), tuple)]
            for index, row in enumerate(zip(*(bound[one] for one in names), strict=True)):
                out += separator if index else []
                out += _substitute(inner, bound | dict(zip(names, row, strict=True)))
    return out


def expand(rules: Tokens, arguments: Tokens) -> Tokens | None:
    """Applies the first rule that matches; None if none does."""
    for pattern, _, body in split(rules, ";"):
        bound: Bindings = {}
        if _match(inside(pattern), arguments, 0, bound) == len(arguments):
            return _substitute(inside(body), bound)
    return None
