"""Lists the public names of releases. Give it all of them:

    python -m tests.compatibility.generate_public_names COMMIT... > tests/compatibility/public_names.txt

A line is a module or `module:Class`, then its names. A function has its keywords in parentheses.
The source is read and not imported, so an old release needs no build.
"""

import re
import subprocess
import sys
import tempfile
from collections import defaultdict
from pathlib import Path

import griffe

STAND_INS = re.compile(r"zkp_nb\.frontends\..*(api|selectors)")
"""Their `__all__` lists the names of another library."""
KEYWORD_KINDS = (griffe.ParameterKind.positional_or_keyword, griffe.ParameterKind.keyword_only)


def definition(package, path):
    """None for what is made at run time, or belongs to another library."""
    try:
        member = package.modules_collection[path]
        return member.final_target if member.is_alias else member
    except (KeyError, griffe.AliasResolutionError, griffe.CyclicAliasError):
        return None


def exports(module):
    if not STAND_INS.fullmatch(module.path):
        yield from ((module.path, name) for name in module.exports or ())
    for member in module.members.values():
        if not member.is_alias and member.is_module:
            yield from exports(member)


def documented(package, docs):
    for page in sorted(docs.rglob("*.md")):
        for path in re.findall(r"^::: (\S+)", page.read_text("utf-8"), re.M):
            member = definition(package, path)
            if member.is_module:
                yield from ((path, name) for name, child in member.members.items() if not child.is_alias)
            else:
                yield path.rsplit(".", 1)


def returned_classes(package, member):
    annotation = getattr(member, "annotation", None)
    if annotation is None and member.is_attribute:
        annotation = getattr(member.value, "function", None)
    for part in annotation.iterate(flat=True) if isinstance(annotation, griffe.Expr) else ():
        returned = definition(package, part.canonical_path) if isinstance(part, griffe.ExprName) else None
        if returned is not None and returned.is_class:
            yield returned


def public_names(checkout):
    """Yields an owner, a name and its keywords."""
    package = griffe.load(checkout / "zkp_nb", allow_inspection=False, resolve_aliases=True)
    pending, visited = [*exports(package), *documented(package, checkout / "docs")], set()
    for owner, name in pending:
        if name.startswith("_"):
            continue
        member = definition(package, f"{owner.replace(':', '.')}.{name}")
        parameters = member.parameters if member is not None and member.is_function else ()
        keywords = {parameter.name for parameter in parameters if parameter.kind in KEYWORD_KINDS}
        yield owner, name, keywords - {"self", "cls"}
        if member is None:
            continue
        for cls in [member] if member.is_class else returned_classes(package, member):
            if cls.path not in visited:
                visited.add(cls.path)
                place = f"{owner}:{name}" if cls is member else f"{cls.parent.path}:{cls.name}"
                pending += [(place, attribute) for attribute in cls.all_members]


def main(commits):
    owners = defaultdict(lambda: defaultdict(set))
    for commit in commits:
        with tempfile.TemporaryDirectory() as checkout:
            archive = subprocess.check_output(["git", "archive", commit, "zkp_nb", "docs"])
            subprocess.run(["tar", "-x", "-C", checkout], input=archive, check=True)
            for owner, name, keywords in public_names(Path(checkout)):
                owners[owner][name] |= keywords
    print("# The public names of", *commits)
    for owner, names in sorted(owners.items()):
        print(
            owner, *(f"{name}({','.join(sorted(names[name]))})".removesuffix("()") for name in sorted(names))
        )


if __name__ == "__main__":
    main(sys.argv[1:])
