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
    "agency|airline|airport|area|authority|band|borough|branch|brand|carrier|category|city|class|clinic|company|"
    "country|county|department|dept|desk|district|division|fips|grade|group|hospital|industry|item|job|level|"
    "location|manufacturer|municipality|nation|occupation|office|product|province|region|role|school|sector|site|"
    "state|station|store|team|title|town|type|unit|ward"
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
_ROLE: Final = re.compile(
    rf"(.* )?({_PEOPLE}|agent|chair|chief|contact|director|doctor|head|lead|leader|manager|nurse|officer|owner|"
    r"principal|representative|supervisor|teacher|by)( name)?"
)
_POST: Final = re.compile(r"(.* )?(job|post|position|role|title)( (title|name))?")
_PAY: Final = re.compile(r"\b(pay|salary|wages?|earnings|bonus|compensation|remuneration|income)\b")
_LABEL: Final = re.compile(r"(.* )?(label|description|desc|meaning|text|caption)")
_LIFE_DATE: Final = re.compile(r"birth|death|\b(born|died|dob|dod)\b")
_WORD: Final = re.compile(r"[A-Z]+(?![a-z])|[A-Z]?[^\W_A-Z]+")


def classify_heading(heading: str) -> Heading:
    """The kind of a heading in any style, such as `EmployeeID` or `Employee no.`."""
    words = _words_of(heading)
    return next((kind for kind, pattern in _PATTERNS.items() if pattern.fullmatch(words)), Heading.OTHER)


def is_role(heading: str) -> bool:
    """Whether the column says who holds some role, as `store_manager` and `Approved by` do."""
    return bool(_ROLE.fullmatch(_words_of(heading)))


def is_post(heading: str) -> bool:
    """Whether the column names posts, as `job_title` does."""
    return bool(_POST.fullmatch(_words_of(heading)))


def is_pay(heading: str) -> bool:
    """Whether the column has what somebody earns."""
    return bool(_PAY.search(_words_of(heading)))


def is_label(heading: str) -> bool:
    """Whether the column explains a code, as `shift_label` does."""
    return bool(_LABEL.fullmatch(_words_of(heading)))


def is_life_date(heading: str) -> bool:
    """Whether the column has dates of birth or death."""
    return bool(_LIFE_DATE.search(_words_of(heading)))


def _words_of(heading: str) -> str:
    return " ".join(_WORD.findall(heading)).lower()
