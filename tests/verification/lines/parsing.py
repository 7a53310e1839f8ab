"""Finds every reading of a sentence, by rules such as "{sum} is more than {sum}". `{name?}` may be absent."""

import re
from collections import defaultdict
from functools import cache
from itertools import accumulate

TOKEN = re.compile(r"`[^`]*`|\"[^\"]*\"|'(?:[^']|'')*'|\d+(?:,\d{3})*(?:\.\d+)?|[A-Za-z]+|\S")
PART = re.compile(r"\{\w+\??\}|[A-Za-z]+|\d+|\S")


class Grammar:
    def __init__(self):
        self.rules = defaultdict(list)
        self.tokens = {}

    def add(self, symbol, template, meaning=lambda part: part):
        """`meaning` gets the meanings of the template's symbols."""
        self.rules[symbol].append((tuple(PART.findall(template)), meaning))

    def rule(self, symbol, template):
        def register(meaning):
            self.add(symbol, template, meaning)
            return meaning

        return register

    def token(self, symbol, pattern, meaning):
        self.tokens[symbol] = re.compile(pattern), meaning

    def chain(self, symbol, item, separator):
        """One item or more, with the same separator between them."""
        self.add(symbol, f"{{{item}}}", lambda only: [only])
        self.add(symbol, f"{{{symbol}}} {separator} {{{item}}}", lambda others, last: [*others, last])

    def listing(self, symbol, item, word="and"):
        """As in "A", "A and B" and "A, B and C"."""
        self.chain(f"{symbol}_start", item, ",")
        self.add(symbol, f"{{{item}}}", lambda only: [only])
        self.add(symbol, f"{{{symbol}_start}} {word} {{{item}}}", lambda others, last: [*others, last])

    def readings(self, symbol, text):
        tokens = TOKEN.findall(text)
        depths = [0, *accumulate((token == "(") - (token == ")") for token in tokens)]
        rules = {
            name: [
                (parts, meaning)
                for parts, meaning in own
                if all(part in tokens for part in parts if part[0] != "{")
            ]
            for name, own in self.rules.items()
        }

        @cache
        def meanings(name, start, end):
            if name in self.tokens:
                pattern, meaning = self.tokens[name]
                return (
                    [meaning(tokens[start])] if end == start + 1 and pattern.fullmatch(tokens[start]) else []
                )
            if depths[start] != depths[end]:
                return []
            return [
                meaning(*args)
                for parts, meaning in rules[name]
                if parts[-1][0] == "{" or parts[-1] == tokens[end - 1]
                for args in matches(parts, start, end)
            ]

        def matches(parts, start, end):
            if not parts:
                return [()] if start == end else []
            first, rest = parts[0], parts[1:]
            if first[0] != "{":
                return matches(rest, start + 1, end) if start < end and tokens[start] == first else []
            found = [(None, *others) for others in matches(rest, start, end)] if "?" in first else []
            last = end - sum("?" not in part for part in rest)
            for middle in range(start + 1 if rest else max(end, start + 1), last + 1):
                if rest and rest[0][0] != "{" and tokens[middle] != rest[0]:
                    continue
                for head in meanings(first.strip("{?}"), start, middle):
                    found += [(head, *others) for others in matches(rest, middle, end)]
            return found

        return meanings(symbol, 0, len(tokens))
