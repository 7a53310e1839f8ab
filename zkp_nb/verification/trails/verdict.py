"""The audit of a trail, and its verdict in words. A first line reads:

Not confirmed. The rows and 2 of 3 columns are confirmed. `tag` is the author's word. `example.org` signed `staff`.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Any, Final, NamedTuple

from zkp_nb.circuits.freedom import Bound
from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import count_of, first_few, listed, rows_text
from zkp_nb.formats.trails import DATA_SUFFIX, DeliveredFile
from zkp_nb.util.text import printable
from zkp_nb.verification.auditing.findings import Audit, Finding, Unconfirmed, _bullet_lines, with_accepted
from zkp_nb.verification.auditing.signed_data import DatasetSignature
from zkp_nb.verification.auditing.verdicts import SHAPES, Medium, Note, Tone, Verdict, Words
from zkp_nb.verification.provenance import Table
from zkp_nb.verification.reservations import Reservation, allow_options, how_to_accept
from zkp_nb.verification.trails.chain import Chain
from zkp_nb.verification.trails.course import Course, Figure, plain_name, step_title
from zkp_nb.verification.trails.doubts import doubt_sentences, typed_reservations, typed_sentence, what_holds
from zkp_nb.verification.trails.questions.answering import answer_questions
from zkp_nb.verification.trails.questions.answers import Answers, Mark
from zkp_nb.verification.trails.steps import Steps, steps_of_trail

SCOPE: Final = "A signer vouches for a table. The author chose the steps, so read them."

_MAX_NAMES: Final = 8
_COULD_FORGE: Final = "The proofs are valid, but the author could have forged them."


class CheckedFile(NamedTuple):
    """A data file that was shown to hold a frame. `loads_in_order` is that of its `FileComparison`."""

    name: str
    dataset: str
    loads_in_order: bool


@dataclass(frozen=True, eq=False, repr=False, kw_only=True)
class TrailAudit(Audit):
    """The audit of a trail or a delivery. It asks for no method.

    Attributes:
        knows_authors: the reader has given the keys that may seal its stretches.
        course: None if the trail was refused before its steps were read.
        verification_key: of its trusted setup; empty without a `course`.
        _is_public: its trusted setup is the public one.
    """

    chain: Chain
    knows_authors: bool = False
    course: Course | None = None
    verification_key: bytes = b""
    files: tuple[CheckedFile, ...] = ()
    _is_public: bool = False

    def with_findings(self, *findings: Finding) -> TrailAudit:
        """Returns the audit with further findings. Those pass whose reservation the reader accepts."""
        return replace(
            self, findings=with_accepted((*self.findings, *findings), self.policy.allow.reservations)
        )

    def found_reservations(self) -> list[Reservation]:
        """See `Audit`."""
        return [*super().found_reservations(), *(typed_reservations(self.course) if self.course else ())]

    @cached_property
    def answers(self) -> Answers | None:
        """What the steps show about the files of a delivery; None for the trail of one frame."""
        datasets = {file.name: file.dataset for file in self.chain.last.files}
        if self.course is None or not datasets:
            return None
        reordered = {file.dataset for file in self.files if not file.loads_in_order}
        return answer_questions(
            self.trace,
            self.course,
            datasets,
            signed={signature.statement.dataset for signature in self._signed.signatures if signature.counts},
            out_of_order=[name for name, dataset in datasets.items() if dataset in reordered],
            named_label=self.chain.last.label,
        )

    @cached_property
    def steps(self) -> Steps:
        """What its author chose."""
        if self.course is None:
            return Steps(fault="The trail is not valid.")
        return steps_of_trail(self.course, self.chain.last, self.chain.signed_tables)

    def signatures_on(self, source: str) -> list[DatasetSignature]:
        """Returns the signatures on a source. If the reader gave signers, only theirs."""
        is_asked = bool(self.policy.trust.dataset_signers)
        signatures = (
            signature for signature in self._signed.signatures if signature.statement.dataset == source
        )
        return [signature for signature in signatures if signature.counts or not is_asked]

    @property
    def unconfirmed(self) -> tuple[Unconfirmed, ...]:
        """What the reader has yet to confirm, or the author to prove."""
        return tuple(dict.fromkeys(finding.unconfirmed for finding in self.failures if finding.unconfirmed))

    @property
    def is_draft(self) -> bool:
        """Whether the steps are exact, but the reader gave no signer, and so the author may have made the setup."""
        if self.policy.trust.dataset_signers or self.status == "failed":
            return False
        has_draft_setup = any(finding.rule == "setup" and finding.reservation for finding in self.findings)
        return has_draft_setup and all(finding.rule in ("setup", "signer") for finding in self.failures)

    @property
    def verdict(self) -> Verdict:
        """As `status`, or "draft"."""
        return "draft" if self.is_draft else self.status

    def _words(self, medium: Medium = "terminal", *, who_has: str = "") -> Words:
        if self.status == "failed" or self.course is None:
            cause = next(finding for finding in self.failures if finding.status == "failed")
            return Words("failed", SHAPES["failed"], f"The check FAILED. {cause.detail}")
        course = self.course
        unsettled = [finding for finding in self.findings if not finding.ok or finding.reservation]
        may_be_forged = any(finding.rule == "setup" for finding in unsettled)
        holds = what_holds(course, is_signed=self._has_basis)
        tone: Tone
        basis = [_who_signed([signature for signature in self._signed.signatures if signature.counts])]
        if self.checks_status == "confirmed" and not self.is_draft:
            has_exceptions = any(finding.waived for finding in self.findings)
            tone = "vouched" if holds or _leeway(course) or has_exceptions else "confirmed"
            status = "Confirmed by the report's writer." if medium == "report" else "Confirmed."
            if self.reservations:
                tone, status = "unconfirmed", "Not confirmed."
        else:
            tone = "draft" if self.is_draft else "unconfirmed"
            status = "Draft." if self.is_draft else "Not confirmed."
            basis += [finding.detail for finding in unsettled if finding.rule not in ("setup", "lineage")]
            basis += [_COULD_FORGE] if may_be_forged else []
        sentences = [
            status,
            holds or course.origin,
            *basis,
            _replacements(course),
            *_leeway(course),
            self._files_sentence(course, names_frames=not holds),
            self._order_sentence(course),
            self._warnings_sentence(),
        ]
        doubts = [course.origin, *doubt_sentences(course)] if holds else []
        notes = (*map(Note, doubts), *self._notes(course, medium))
        return Words(tone, SHAPES[tone], " ".join(filter(None, sentences)), notes)

    @property
    def _has_basis(self) -> bool:
        """Whether the reader has confirmed the sources and the setup."""
        return not self.is_draft and all(
            finding.ok and not finding.reservation
            for finding in self.findings
            if finding.rule in ("setup", "signer")
        )

    def _warnings_sentence(self) -> str:
        lines = self.answers.lines() if self.answers else ()
        count = sum(line.mark == Mark.WARNING for line in lines)
        return f"{count_of(count, 'warning')} {'follows' if count == 1 else 'follow'}." if count else ""

    @property
    def first_line(self) -> str:
        """The verdict without its notes."""
        return self._words().line

    def _files_sentence(self, course: Course, *, names_frames: bool) -> str:
        """Says which files hold the frames, and which frames of a delivery were compared with no file.

        Args:
            names_frames: an earlier sentence of the verdict names the frames.
        """
        compared = {file.dataset for file in self.files}
        others = [plain_name(frame) for frame in course.frames if frame.id not in compared]
        if not self.files:
            return "No data file was checked." if self.chain.last.files else ""
        if others:
            names = {frame.id: plain_name(frame) for frame in course.frames}
            held = (f"{fence(file.name)} is {fence(names[file.dataset])}." for file in self.files)
            return f"{' '.join(held)} No file was checked for {listed(first_few([*map(fence, others)], _MAX_NAMES))}."
        frames = "that frame" if len(course.frames) == 1 else "those frames"
        if len(self.files) == 1:
            return f"{fence(self.files[0].name)} {'is that frame' if names_frames else 'matches the trail'}."
        return f"The {len(self.files)} files {f'hold {frames}' if names_frames else 'match the trail'}."

    def _order_sentence(self, course: Course) -> str:
        """A reader may pair a file with another by position. In a delivery, the answers say whether that is safe."""
        if self.chain.last.files or not self.files or course.frames[0].rows < 2:
            return ""
        is_open = course.has_open_order(self.files[0].dataset)
        return "No proof fixes the order of its rows." if is_open else ""

    def _author_notes(self, medium: Medium) -> Iterator[Note]:
        """Yields the whole key of each stretch, since anyone can make a key with any name."""
        stretches = self.chain.stretches
        if len(stretches) == 1:
            yield Note(f"The author's key is {stretches[0].author}")
            return
        for number, stretch in enumerate(stretches, 1):
            frames = first_few([fence(self.trace.names[frame]) for frame in stretch.frames], _MAX_NAMES)
            yield Note(f"Stretch {number}, up to {listed(frames)}, is sealed by {stretch.author}")
        if not self.knows_authors:
            maker = "The maker of the setup" if self.chain.is_under_signers_setup else "Anyone with the files"
            option = " with --author" if medium == "terminal" else ""
            yield Note(
                f"{maker} could have added a stretch. Give each author's key{option} to rule that out."
            )

    def _notes(self, course: Course, medium: Medium) -> Iterator[Note]:
        signed = self._signed
        replaced = course.replaced_columns
        added = [fence(name) for name in course.changed_columns if name not in replaced]
        if len(replaced) > _MAX_NAMES:  # Any that the verdict left out would pass for signed.
            yield Note(_changed_sentence(map(fence, replaced)))
        if self.answers:
            for line in self.answers.lines():
                yield Note(str(line), "a warning about the files" if line.mark == Mark.WARNING else "")
        elif added:
            yield Note(_changed_sentence(first_few(added, _MAX_NAMES)), "changed columns")
        for keys, names in ({} if self.answers else course.joined_columns).items():
            yield Note(f"A join on {keys} brings in {listed(first_few([*map(fence, names)], _MAX_NAMES))}.")
        yield from (Note(signature.sentence) for signature in signed.signatures if signature.is_known)
        if any(signature.counts for signature in signed.signatures):
            yield Note(SCOPE)
        if steps_id := self.steps.id:
            yield Note(f"The id of the steps is {steps_id}")
        if len(self.chain.stretches) > 1 or any(signature.counts for signature in signed.signatures):
            yield from self._author_notes(medium)
        if signed.setup_maker:
            maker = fence(signed.setup_maker)
            yield Note(
                f"{maker} made the trusted setup: with their help, the author could have forged the proofs."
            )
        if any(signature.counts and not signature.domain for signature in signed.signatures):
            yield Note("You gave a signer's key and not their domain, so a withdrawal would not show.")
        if signed.unknown_signers and medium == "terminal":  # Elsewhere it stands below the verdict.
            yield Note(signed.unknown_signers)
        for finding in self.findings:
            if (finding.waived and finding.rule != "lineage") or finding.rule == "unchecked":
                yield Note(finding.detail, "an exception" if finding.waived else "not all checked")

    @property
    def claim(self) -> str:
        """What its author says, whomever the reader knows."""
        if self.status == "failed" or self.course is None:
            return self._words().line
        course, signatures = self.course, self._signed.signatures
        signed_ids = {signature.statement.dataset for signature in signatures}
        unsigned = [fence(source.name) for source in course.sources if source.id not in signed_ids]
        sentences = [
            course.origin,
            _who_signed([signature._replace(domain=signature.statement.domain) for signature in signatures]),
            what_holds(course, is_signed=False),
            *doubt_sentences(course),
            f"Nobody has signed {listed(unsigned)}." if unsigned else "",
            _replacements(course),
            *_leeway(course),
        ]
        return " ".join(filter(None, sentences))

    def _unsigned_sources(self) -> list[Table]:
        """The sources without a signature that counts."""
        counting = {signature.statement.dataset for signature in self._signed.signatures if signature.counts}
        return [
            source for source in (self.course.sources if self.course else ()) if source.id not in counting
        ]

    def _mark_of(self, figure: Figure) -> str:
        """The mark of a figure. Only on a source does its sentence say all that was done."""
        if self.course is None or self.is_draft or not figure.is_on_trail:
            return "? Not confirmed"
        # A flaw of a step costs only the figures that it reaches.
        if any(finding.rule != "lineage" or self.course.typed_rows for finding in self.failures):
            return "? Not confirmed"
        if figure.is_unproven:
            return "◐ On the author's word" if self.checks_status == "confirmed" else "? Not confirmed"
        if figure.is_typed:
            return "◐ With the author's numbers"
        return "○ Proven after the steps" if self.course.derived else "✓ Confirmed"

    def requiring(self, requirements: Sequence[str]) -> TrailAudit:
        """The audit with a failed check for each requirement of `zkp check` that it does not meet."""
        if self.status == "failed" or self.course is None:
            return self
        unproven = self.course.gap
        unsigned = "A source has no signer whom you gave." if self._unsigned_sources() else ""
        typed = (reservation.sentence for reservation in typed_reservations(self.course))
        authors_part = typed_sentence(self.course.typed_columns) or next(typed, "")
        authors_part = authors_part or _error_sentence(self.course.loose_bounds)
        shortfalls = {
            "public-setup": "" if self._is_public else "The trusted setup is not the public one.",
            "custodian": unsigned,
            "no-prepared-data": unproven,
            "all-results": unproven,
            "all-signed": unsigned or unproven or authors_part,
        }
        failures = [
            Finding("required", False, f"You require {requirement}. {shortfalls[requirement]}")
            for requirement in dict.fromkeys(requirements)
            if shortfalls[requirement]
        ]
        return replace(self, findings=(*self.findings, *failures))

    def verdict_lines(self) -> Iterator[str]:
        """Yields the verdict, its notes, and the next steps."""
        words = self._words()
        yield printable(words.line)
        yield from (printable(f"  {note.sentence}") for note in words.notes)
        if self.status == "unconfirmed":
            yield from (printable(f"Next: {missing}") for missing in self.unconfirmed)
        if self.reservations:
            yield printable(how_to_accept(self.reservations, f"add {allow_options(self.reservations)}"))

    def course_lines(self, *, in_full: bool = False) -> Iterator[str]:
        """Yields the sources, the steps and the figures. Only a step's actions show whether it was fair."""
        if self.course is None or self.status == "failed":
            return
        for table in (*self.course.tables, *self.course.compared):
            title = step_title(table) if table.steps else "Source"
            yield printable(f"• {title}: {fence(table.name)}, {rows_text(table.record)}")
            actions = [action for step in table.steps for action in step.actions]
            lines = [*_bullet_lines(actions, "action")]
            yield from lines
            if in_full:
                yield from (printable(f"    In full: {step.sentence}") for step in table.steps)
            elif any("…" in line for line in lines):
                yield "    --details shows this step in full."
        for file in self.chain.last.files:
            name = fence(file.name + DATA_SUFFIX)
            yield printable(f"• Delivered as {name}: {fence(self.trace.names[file.dataset])}")
        for figure in self.course.figures:
            yield printable(f"{self._mark_of(figure)}: {figure.sentence}")
            yield from (f"    {line}" for line in (figure.values.lines() if figure.values else ()))

    def lines(self) -> Iterator[str]:
        """Yields the steps with their actions, the figures, and each finding."""
        yield from self.course_lines(in_full=True)
        yield from map(str, self.findings)

    def __str__(self) -> str:
        return "\n".join([*self.verdict_lines(), "", *self.lines()])

    __repr__ = __str__

    def to_json(self) -> dict[str, Any]:
        """Returns the audit as JSON values, with the field `trail`.

        Its `results` are empty, since the receipts may state facts that the verdict does not cover.
        """
        manifest = self.chain.last
        trail: dict[str, object] = {"frame": manifest.frame}
        if self.course and self.status != "failed":
            course = self.course
            trail |= {
                "name": course.frames[0].name if manifest.frame else None,
                "author": manifest.author,
                "stretches": [
                    {"author": stretch.author, "frames": list(stretch.frames)}
                    for stretch in self.chain.stretches
                ],
                "sources": [source.id for source in course.sources],
                "unsigned": [source.id for source in self._unsigned_sources()],
                "steps": course.grade.counts.total(),
                "steps_id": self.steps.id,
                "tables": [_table_json(table, course) for table in (*course.tables, *course.compared)],
                "answers": self.answers.to_json() if self.answers else None,
                "exact": not course.gap,
                "typed_rows": bool(course.typed_rows),
                "typed_columns": list(course.typed_columns),
                "unproven_columns": course.grade.unproven_columns,
                "changed_columns": list(course.changed_columns),
                "approximate_columns": list(course.loose_bounds),
                "picks_rows": course.picks_rows,
                "figures": [
                    {"sentence": figure.sentence, "mark": self._mark_of(figure)[2:]}
                    for figure in course.figures
                ],
                "file": self.files[0].name if len(self.files) == 1 else None,
                "files": [self._file_json(file, course) for file in manifest.files],
            }
        return (
            super().to_json() | ({"draft": True} if self.is_draft else {}) | {"results": [], "trail": trail}
        )

    def _file_json(self, file: DeliveredFile, course: Course) -> dict[str, object]:
        columns, grade = course.columns[file.dataset], course.grade.of_frames[file.dataset]
        return {
            "name": file.name + DATA_SUFFIX,
            "frame": file.dataset,
            "rows": self.trace.records[file.dataset].n_rows,
            "checked": any(checked.dataset == file.dataset for checked in self.files),
            "chosen_rows": bool(grade.rows) or course.share.lists_rows(file.dataset),
            "chosen_order": bool(grade.order) or course.share.lists_order(file.dataset),
            "confirmed_columns": list(columns.confirmed),
            "unproven_columns": list(columns.unproven),
            "typed_columns": list(columns.typed),
            "changed_columns": list(columns.changed),
            "approximate_columns": list(columns.loose_bounds),
        }


def _table_json(table: Table, course: Course) -> dict[str, object]:
    steps = [
        {
            "kind": step.kind,
            "inputs": list(step.inputs),
            "actions": list(step.actions),
            "sentence": step.sentence,
        }
        for step in table.steps
    ]
    return {
        "id": table.id,
        "name": table.name,
        "rows": table.rows,
        "grade": course.grade.of_step(table) if steps else "committed",
        "steps": steps,
    }


def _who_signed(signatures: Sequence[DatasetSignature]) -> str:
    tables_by_signer: dict[str, list[str]] = {}
    for signature in signatures:
        tables_by_signer.setdefault(signature.signer, []).append(fence(signature.source))
    return " ".join(
        f"{fence(signer)} signed {listed(dict.fromkeys(tables))}."
        for signer, tables in tables_by_signer.items()
    )


def _changed_sentence(names: Iterable[str]) -> str:
    return f"The steps calculate, rename or repeat the values of {listed(names)}."


def _replacements(course: Course) -> str:
    replaced = course.replaced_columns
    return _changed_sentence(first_few([*map(fence, replaced)], _MAX_NAMES)) if replaced else ""


def _leeway(course: Course) -> list[str]:
    """What the author could decide although every step is exact."""
    picked = "The author chose some rows by their positions." if course.picks_rows else ""
    return [*filter(None, [picked, _error_sentence(course.loose_bounds)])]


def _error_sentence(bounds: Mapping[str, Bound]) -> str:
    """A later step can magnify what an earlier one lets the prover round."""
    errors = [f"{fence(name)} by {bound}" for name, bound in bounds.items()]
    return f"The proofs allow rounding errors that change {listed(errors)}." if errors else ""
