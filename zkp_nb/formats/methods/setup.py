"""The trusted setup that a method names."""

from __future__ import annotations

from typing import Annotated, Self

from pydantic import Field, model_validator

from zkp_nb.errors import MethodError
from zkp_nb.formats.documents import Frozen


class MethodSetup(Frozen):
    """A ceremony, described by what its verification key proves, or a development setup.

    Attributes:
        is_public: it starts from the Perpetual Powers of Tau.
        contributors: the names that they gave, in order.
        last_contribution: its id, which hashes all earlier ones; "" if there is none.
        development: the id of an author's development setup, which has no ceremony. From version 5 of methods on.
    """

    is_public: bool
    contributors: Annotated[tuple[Annotated[str, Field(max_length=2000)], ...], Field(max_length=1024)]
    last_contribution: Annotated[str, Field(pattern="^([0-9a-f]{64})?$")]
    development: str = Field(default="", pattern="^([0-9a-f]{64})?$", exclude_if=lambda srs_id: not srs_id)

    @model_validator(mode="after")
    def _check(self) -> Self:
        if self.development:
            if self.is_public or self.contributors or self.last_contribution:
                raise MethodError("A development setup is not public, and has no contribution.")
        elif bool(self.contributors) != bool(self.last_contribution) or not (
            self.is_public or self.contributors
        ):
            raise MethodError("The setup of a method must be public, or have a contribution.")
        return self

    def sentence(self) -> str:
        """Who could forge."""
        if self.is_public:
            return "The setup is public: no one party could forge a proof."
        if self.development:
            return "The proofs rely on the author's development setup: the author could forge one."
        names = " and ".join(map(repr, self.contributors))
        who = "all of them together" if len(self.contributors) > 1 else "they"
        return f"The proofs rely on whoever made the trusted setup as {names}: only {who} could forge one."
