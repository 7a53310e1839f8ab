"""Draws which standard method a method is, with its settings."""

from __future__ import annotations

from zkp_nb.verification.standard.description import CAVEAT, CUSTOM, StandardMethod
from zkp_nb.verification.standard.summary import sign_of_gaps
from zkp_nb.views.markup import Content, element, prose


def standard_view(standard: StandardMethod | None) -> Content:
    """Returns the outcome of `recognise`. Any other method is called so, since its title may be borrowed."""
    if standard is None:
        return element("p", CUSTOM)
    settings = (
        element("li", element("b", name), f" ({meaning}): ", prose(value))
        for name, value, meaning in standard.rows()
    )
    return element(
        "div",
        element("p", element("b", standard.headline), " ", sign_of_gaps(standard.settings)),
        element("ul", settings),
        [element("p", element("span", prose(text), class_="zkp-caveat")) for text in standard.warnings()],
        element("p", CAVEAT),
        class_="zkp-standard tex2jax_ignore mathjax_ignore",
    )
