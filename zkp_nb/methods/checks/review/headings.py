"""What the English heading of a column suggests about its values."""

from __future__ import annotations

import re
from enum import Enum, auto
from typing import Final


class Heading(Enum):
    """The kinds of heading, such as `employee_id`, `surname`, `pay_month`, `region_code` and `pay`."""

    PERSON = auto()
    NAME_PART = auto()
    PERIOD = auto()
    GROUP = auto()
    OTHER = auto()


_PEOPLE: Final = (
    "applicant|borrower|candidate|client|customer|emp|employee|individual|member|participant|passenger|patient|"
    "person|personnel|pupil|respondent|staff|student|user|voter|worker"
)
_GROUPS: Final = (
    "agency|airline|airport|area|authority|band|borough|branch|carrier|category|city|class|clinic|company|country|"
    "county|department|dept|desk|district|division|fips|grade|group|hospital|industry|item|job|level|location|"
    "municipality|nation|occupation|office|product|province|region|role|school|sector|site|state|station|store|"
    "team|title|town|type|unit|ward"
)
_CODES: Final = "id|no|nr|num|number|code|key|ref|reference|name"
_PATTERNS: Final = {
    Heading.PERSON: re.compile(
        rf"({_PEOPLE})( ?(full )?({_CODES}))?|(payroll|subject|nhs|ni|passport) ?(id|no|number)"
        r"|(full ?)?name|e ?mail( address)?|id|pid|ssn|nino"
    ),
    Heading.NAME_PART: re.compile(r"(.* )?((first|last|middle|given|family|sur|fore) ?name|phone( number)?)"),
    Heading.PERIOD: re.compile(r"(.* )?(year|quarter|month|week|day|date|period|wave)"),
    Heading.GROUP: re.compile(rf"(.* )?({_GROUPS})( ?({_CODES}|abbr|abbreviation))?"),
}
_WORD: Final = re.compile(r"[A-Z]+(?![a-z])|[A-Z]?[^\W_A-Z]+")


def classify_heading(heading: str) -> Heading:
    """The kind of a heading in any style, such as `EmployeeID` or `Employee no.`."""
    words = " ".join(_WORD.findall(heading)).lower()
    return next((kind for kind, pattern in _PATTERNS.items() if pattern.fullmatch(words)), Heading.OTHER)
