"""Plain Python that is compiled in place of built-in and library functions, when their arguments depend on the data.

The compiler runs this file like a module of the script, so its branches and loops become part of the method.
A function is found by its name: that of the real one, after its module or class and an underscore.
"""

from __future__ import annotations

import copy
import dataclasses
import fnmatch
from collections import Counter

import numpy as np

from zkp_nb.stories.compiler.objects.containers import sorted_by_keys
from zkp_nb.stories.compiler.objects.values import Value, is_open


def _builtins_any(items: Value) -> bool:
    return bool([True for item in items if item])


def _builtins_all(items: Value) -> bool:
    return not [True for item in items if not item]


def _builtins_sum(items: Value, start: Value = 0) -> Value:
    for item in items:
        start = start + item
    return start


def _builtins_sorted(items: Value, *, key: Value = None, reverse: bool = False) -> Value:
    pairs = [(item if key is None else key(item), item) for item in items]
    return sorted_by_keys(pairs, True) if reverse else sorted_by_keys(pairs, False)


def _builtins_min(*args: Value, **options: Value) -> Value:
    return _extreme([*(args if len(args) > 1 else args[0])], False, **options)


def _builtins_max(*args: Value, **options: Value) -> Value:
    return _extreme([*(args if len(args) > 1 else args[0])], True, **options)


def _extreme(items: Value, is_max: bool, key: Value = None, **options: Value) -> Value:
    if not items:
        return options["default"] if options else max(())
    if is_open(items):
        return sorted(items, key=key, reverse=is_max)[0]
    best = items[0]
    best_rank = best if key is None else key(best)
    for item in items[1:]:
        rank = item if key is None else key(item)
        if rank > best_rank if is_max else rank < best_rank:
            best, best_rank = item, rank
    return best


def _builtins_map(function: Value, items: Value, *others: Value) -> Value:
    if others:
        return (function(*args) for args in zip(items, *others, strict=False))
    return (function(item) for item in items)


def _builtins_filter(function: Value, items: Value) -> Value:
    return (item for item in items if (item if function is None else function(item)))


def _builtins_reversed(items: Value) -> Value:
    return iter([*items][::-1])


def _builtins_divmod(left: Value, right: Value) -> Value:
    return left // right, left % right


def _builtins_pow(base: Value, exp: Value) -> Value:
    return base**exp


def _functools_reduce(function: Value, items: Value, *initial: Value) -> Value:
    result, *others = list(initial) + list(items)
    for item in others:
        result = function(result, item)
    return result


def _itertools_chain(*lists: Value) -> Value:
    return (item for items in lists for item in items)


def _itertools_product(*lists: Value, repeat: int = 1) -> Value:
    combinations: list[Value] = [()]
    for items in [[*items] for items in lists] * repeat:
        combinations = [(*start, item) for start in combinations for item in items]
    return iter(combinations)


def _fnmatch_filter(names: Value, pat: str) -> Value:
    return [name for name in names if fnmatch.fnmatch(name, pat)]


def _collections_counter(items: Value) -> Value:
    counts = Counter[Value]()
    _counter_update(counts, items)
    return counts


def _counter_update(counts: Value, items: Value) -> None:
    for item in items:
        counts[item] += items[item] if isinstance(items, dict) else 1


def _counter_most_common(counts: Value, n: int | None = None) -> Value:
    return sorted(counts.items(), key=lambda pair: pair[1], reverse=True)[:n]


def _statistics_mean(data: Value) -> Value:
    items = [*data]
    return sum(items) / len(items)


def _statistics_median(data: Value) -> Value:
    items = sorted(data)
    middle = len(items) // 2
    return items[middle] if len(items) % 2 else (items[middle - 1] + items[middle]) / 2


def _statistics_variance(data: Value) -> Value:
    items = [*data]
    mean = sum(items) / len(items)
    return sum((item - mean) ** 2 for item in items) / (len(items) - 1)


def _statistics_stdev(data: Value) -> Value:
    return _statistics_variance(data) ** 0.5


def _statistics_pvariance(data: Value) -> Value:
    items = [*data]
    mean = sum(items) / len(items)
    return sum((item - mean) ** 2 for item in items) / len(items)


def _statistics_pstdev(data: Value) -> Value:
    return _statistics_pvariance(data) ** 0.5


def _statistics_mode(data: Value) -> Value:
    return Counter(data).most_common(1)[0][0]


def _dataclasses_asdict(instance: Value) -> Value:
    values = {field.name: getattr(instance, field.name) for field in dataclasses.fields(instance)}
    return {
        name: _dataclasses_asdict(value) if dataclasses.is_dataclass(value) else copy.deepcopy(value)
        for name, value in values.items()
    }


def _list_sort(items: Value, **options: Value) -> None:
    ordered = sorted(items, **options)
    items.clear()
    items.extend(ordered)


def _list_pairs(items: Value) -> Value:
    return (
        (first, second)
        for start, first in enumerate(items)
        for place, second in enumerate(items)
        if place > start
    )


def _list_count(items: Value, wanted: Value) -> int:
    return sum(1 for item in items if item == wanted)


def _list_index(items: Value, wanted: Value) -> int:
    for place, item in enumerate(items):
        if item == wanted:
            return place
    raise ValueError


def _list_contains(items: Value, wanted: Value) -> bool:
    return any(item == wanted for item in items)


def _dict_fromkeys(keys: Value, value: Value = None) -> Value:
    return {key: value for key in keys}


def _str_join(separator: str, items: Value) -> str:
    text, is_first = "", True
    for item in items:
        text, is_first = item if is_first else text + separator + item, False
    return text


def _frame_pipe(frame: Value, function: Value, /, *args: Value, **options: Value) -> Value:
    if isinstance(function, tuple):
        return function[0](*args, **{function[1]: frame}, **options)
    return function(frame, *args, **options)


def _frame_to_dict_by_index(frame: Value) -> Value:
    return {
        label: record.copy() for label, record in zip(frame.index, frame.to_dict("records"), strict=False)
    }


def _series_get(series: Value, key: Value) -> Value:
    return series[key] if key in series else None


def _groupby_groups(groups: Value) -> Value:
    return {key: rows.index for key, rows in groups}


def _sample_moments(samples: Value) -> Value:
    return [
        {"size": len(sample), "total": np.array(sample).sum(), "squares": (np.array(sample) ** 2).sum()}
        for sample in samples
    ]


def _tqdm_trange(*bounds: Value, **_: Value) -> Value:
    return range(*bounds)


def _numpy_linspace(start: Value, stop: Value, num: int = 50) -> Value:
    return np.array([start + (stop - start) * place / (num - 1) for place in range(num)])
