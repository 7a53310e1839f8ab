"""The one function that makes a method, from a source and a purpose.

A source is compiled into a draft. Each check of the purpose then leaves out the results that fail it. For example:

    draft = make(ScriptSource(script, options), AGREEMENT)

To add a check, write a function of a draft, and list it in `making.purposes`, in `marks.purposes`, for a whole
article in `parties.publication.checks`, or for an answer in `parties.questions.checks`.
"""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, replace
from typing import Generic, Protocol, TypeAlias, TypeVar

from zkp_nb.frontends.python.script import FOR_ANY_DATA, Mode
from zkp_nb.progress import Progress
from zkp_nb.stories.methods.assembly.assembling import NoResultLeft
from zkp_nb.stories.methods.making.draft import Draft

_Draft = TypeVar("_Draft", bound=Draft)
_Checked = TypeVar("_Checked", bound=Draft, contravariant=True)
_Made = TypeVar("_Made", bound=Draft, covariant=True)

Check: TypeAlias = Callable[[_Draft, Progress | None], None]


@dataclass(frozen=True)
class Purpose(Generic[_Checked]):
    """What a method is made for.

    Attributes:
        checks: run once, in this order.
        joint_checks: follow them. They judge the results together, so all run again if one reopens the draft.
        mode: what the compiler may do.
        leaves_footprint: the method is published on real data, so later reviews need the rows behind its figures.
    """

    name: str
    checks: tuple[Check[_Checked], ...] = ()
    joint_checks: tuple[Check[_Checked], ...] = ()
    mode: Mode = FOR_ANY_DATA
    leaves_footprint: bool = False

    def without(self, *skipped: object) -> Purpose[_Checked]:
        """The purpose without some of its checks."""
        checks = tuple(check for check in self.checks if check not in skipped)
        joint_checks = tuple(check for check in self.joint_checks if check not in skipped)
        return replace(self, checks=checks, joint_checks=joint_checks)


class Source(Protocol[_Made]):
    """Code, or a received question, with the data to try it on."""

    def draft_for(self, purpose: Purpose[_Made], progress: Progress | None) -> _Made:
        """Compiles it, or returns a draft of the same code that has passed the same checks."""


def make(source: Source[_Draft], purpose: Purpose[_Draft], progress: Progress | None = None) -> _Draft:
    """Compiles a source, and returns its draft after the purpose's checks. The draft may have no result left."""
    draft = source.draft_for(purpose, progress)
    if draft.is_settled:
        return draft
    with suppress(NoResultLeft):
        for check in purpose.checks:
            check(draft, progress)
        while not draft.is_settled:
            draft.needs_recheck = False
            for check in purpose.joint_checks:
                check(draft, progress)
            draft.is_settled = not draft.needs_recheck
    draft.is_settled = True
    return draft
