"""`zkp agree QUESTION --about STORY` and `zkp publish FILE.question`."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from pathlib import Path
from typing import Any, Final

import click

from zkp_nb.cli.output import has_terminal, say
from zkp_nb.errors import MethodError

_FOR_ANSWER: Final = frozenset({"site", "out", "project", "dry_run"})


def require_only(names: Collection[str]) -> None:
    """Refuses the other parameters of `zkp agree`, which a question would ignore."""
    context = click.get_current_context()
    for parameter in context.command.params:
        if parameter.name not in names and context.params.get(parameter.name or ""):
            raise click.UsageError(f"A question takes no {parameter.opts[0]}. Leave it out.")


def ask_question(
    script: str | None,
    result: str,
    name: str | None,
    out: Path | None,
    *,
    force: bool,
    check: bool,
    quiet: bool,
) -> None:
    """Writes a question. Without a script, it lists what a question can use."""
    from zkp_nb.progress import progress_bar
    from zkp_nb.stories.questions.articles import Article

    article = Article.read(result)
    if script is None:
        lines = article.lines()
    else:
        from zkp_nb.stories.questions.asking import ask  # A list needs no compiler.

        with progress_bar(quiet) as progress:
            lines = ask(
                script, article, name=name, out=out, force=force, check=check, progress=progress
            ).lines()
    for line in lines:
        say(line)


def answer_question(path: Path, moved: Sequence[Path], options: Mapping[str, Any], *, quiet: bool) -> None:
    """Shows a question with its answer and the review, and publishes the answer if the author says so.

    Args:
        options: those of `zkp publish`.
    """
    if options["yes"]:
        raise click.UsageError("--yes never answers a question. Leave it out, and read what is asked.")
    if any(value for name, value in options.items() if name not in _FOR_ANSWER):
        raise click.UsageError(
            "A question takes only --from, --site, --out, --project, --dry-run or --quiet."
        )
    from zkp_nb.stories.questions.limits import read_question

    method = read_question(path)  # A refusal needs none of the slow imports.

    from zkp_nb.progress import progress_bar
    from zkp_nb.stories.questions.allowed import WARNING, concerns_only_the_proof
    from zkp_nb.stories.questions.answering import publish_answer, review_answer
    from zkp_nb.stories.questions.receiving import receive
    from zkp_nb.stories.questions.wording import question_lines

    question = receive(path, method, options["project"], Path(options["site"]) if options["site"] else None)
    for line in (*question_lines(method, question.records), question.subject):
        say(line)
    if question.consents:
        say(f"It needs your consent. {WARNING}")
        for item in question.consents:
            say(f"! {item}")
            if has_terminal() and not click.confirm("Allow this?"):
                say("You declined, so nothing was computed or published.")
                return
        # A dry run proves nothing, so it needs no consent to what a proof would reveal.
        if not (options["dry_run"] and all(map(concerns_only_the_proof, question.consents))):
            _require_terminal()
    with progress_bar(quiet) as progress:
        answer = review_answer(question, question.consents, moved, progress)
    for line in answer.lines():
        say(line)
    if options["dry_run"]:
        say("Dry run, nothing was published.")
        return
    _require_terminal()
    if not click.confirm(
        "Publish the answer, despite the warnings?" if answer.warnings else "Publish the answer?"
    ):
        say("You declined, so nothing was published.")
        return
    with progress_bar(quiet) as progress:
        published = publish_answer(answer, options["out"], progress)
    for line in published.lines():
        say(line)


def _require_terminal() -> None:
    if not has_terminal():
        raise MethodError(
            "Nothing was published, because only a person can decide on a question.",
            todo="Run the command in a terminal, or open the question in JupyterLab.",
        )
