"""Notes the sources whose header a script can see.

A frame is *open* if a further column of the real file would be in it. Of the frames in this script, `df` and `adults`
are open, and `pay` is not:

    adults = df[df["age"] >= 18]
    pay = adults[["sex", "pay"]]

`pay.dropna()` is the same for any header, but `adults.dropna()` is not. So each use of an open frame requires the
dummy's header, unless `by_name` knows that it touches only the columns that it names.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Callable, Collection, Iterable, Iterator
from dataclasses import replace
from functools import partial

from zkp_nb.frontends.pandas.indexers import Indexer
from zkp_nb.frontends.pandas.loops import Turns
from zkp_nb.frontends.pandas.scalars import Row
from zkp_nb.frontends.symbolic import CONTEXT, Symbolic, Unknown
from zkp_nb.stories.compiler.compilation import SourceFile
from zkp_nb.stories.compiler.objects.values import Bound, Choice, Value, parts_of
from zkp_nb.stories.compiler.schema.by_name import Effect, effect_of, labels_of
from zkp_nb.stories.compiler.schema.uses import Use


class HeaderWatch:
    """The state of one run.

    Attributes:
        seen: the sources whose header may matter.
        counts_shown: what the script shows is an output.
    """

    def __init__(self) -> None:
        self.counts_shown = False
        self.seen: set[str] = set()
        self._reserved = defaultdict[str, set[object]](set)
        self._read_by_rows: set[str] = set()
        # For each other source, the labels that all its open frames have.
        self._kept: dict[str, set[object]] = {}
        # By id, the objects whose sources are known. They are stored so that their ids stay in use.
        self._known: dict[int, tuple[Value, frozenset[str]]] = {}

    def add_source(self, name: str, frame: Value) -> None:
        """Notes a frame that a reader gave."""
        if name not in self.seen:
            labels = {*(labels_of(frame) or ())}
            self._kept[name] = self._kept.get(name, labels) & labels
            self._known[id(frame)] = frame, frozenset([name])

    def describe(self, name: str, file: SourceFile, code: str) -> SourceFile:
        """A source with what the run has seen of it. A name that the code never mentions need not be reserved."""
        names = (label for label in self._reserved[name] if isinstance(label, str))
        return replace(
            file,
            has_fixed_header=name in self.seen,
            reserved_names=frozenset(
                label for label in names if re.search(rf"(?<!\w){re.escape(label)}(?!\w)", code)
            ),
            is_read_by_rows=name in self._read_by_rows,
        )

    def reserve(self, names: Collection[str]) -> None:
        """Notes variables that a further column of any source would hide."""
        for source in self._kept:
            self._reserved[source].update(names)

    def see(self, value: Value) -> None:
        """Notes that all columns of the frames in a value may matter."""
        self._require(self._open_sources(value))

    def run(self, use: Use, hook: Callable[..., Value]) -> Value:
        """Runs an operation of the script."""
        if use.args and isinstance(use.args[0], Row):
            self._read_by_rows |= self.seen
        if not self._kept or use.is_opaque(counts_shown=self.counts_shown):
            return hook(*use.args, **use.options)
        sources = self._open_sources([use.args, use.options])
        effect = effect_of(use, self._open_sources) if sources else Effect(is_harmless=True, is_closed=True)
        if not effect.is_harmless or (effect.is_shown and self.counts_shown):
            self._require(sources)
        for source in sources - self.seen:
            self._kept[source].difference_update(effect.lost_labels)
            self._reserved[source].update(effect.reserved_labels)
        if use.args and isinstance(use.args[0], Row):
            self._read_by_rows |= sources
        wildcards = CONTEXT.get().wildcards
        result = hook(*use.args, **use.options)
        if CONTEXT.get().wildcards > wildcards and use.hook in ("call", "item"):
            self._require(sources)
        if effect.is_shape:
            self._known[id(result)] = result, sources
        elif effect.is_closed and labels_of(result) is not None and _makes_new_frame(use):
            self._known.setdefault(id(result), (result, frozenset()))
        return result

    def _require(self, sources: Iterable[str]) -> None:
        for source in sources:
            self.seen.add(source)
            self._kept.pop(source, None)

    def _open_sources(self, value: Value) -> frozenset[str]:
        """The sources of which a value may hold an open frame."""
        return frozenset(self._sources_in(value, {})) - self.seen

    def _sources_in(self, value: Value, visited: dict[int, Value]) -> Iterator[str]:
        for part in parts_of(value):
            if id(part) in visited or isinstance(part, str | int | float | Unknown | Choice):
                continue
            visited[id(part)] = part
            if id(part) in self._known:
                yield from self._known[id(part)][1]
            elif (labels := labels_of(part)) is not None:
                yield from (source for source, kept in self._kept.items() if kept.issubset(labels))
            elif isinstance(part, Bound):
                yield from self._sources_in(part.owner, visited)
            elif isinstance(part, partial):
                yield from self._sources_in([part.args, part.keywords], visited)
            elif isinstance(part, Indexer | Turns):
                yield from self._sources_in(vars(part), visited)


def _makes_new_frame(use: Use) -> bool:
    """Whether a library computes the result from the arguments alone, unlike `next` or a function with a closure."""
    first = use.args[0] if use.args else None
    if use.hook == "call":
        has_callback = any(callable(arg) and not isinstance(arg, Symbolic | type) for arg in use.args[1:])
        return isinstance(first, Bound) and not has_callback
    return use.hook == "operate" or (use.hook in ("item", "attribute") and isinstance(first, Symbolic))
