"""Only its author can add to a publication, and nobody can rewrite its editions. No proof is made here."""

import pytest

from tests.stories.register.conftest import running_node
from tests.stories.register.events import (
    CUSTODIAN,
    IMPOSTOR,
    handover,
    new_agreement,
    post_agreement,
    post_events,
)
from tests.stories.register.rules_helpers import whole_log
from zkp_nb.errors import LedgerInconsistent, MethodError
from zkp_nb.formats.history import History
from zkp_nb.formats.methods.editions import EarlierEdition
from zkp_nb.formats.methods.headline import headline_of
from zkp_nb.formats.methods.notebook import Notebook, NotebookCell, ShownResult, ValuePart
from zkp_nb.formats.methods.prepared import PreparedStep
from zkp_nb.formats.methods.reading import SourceReading
from zkp_nb.formats.register import RegisterError, ResultEvent, WithdrawalEvent
from zkp_nb.server.problems import Problem
from zkp_nb.verification.editions.comparing import Edition, compare_editions
from zkp_nb.verification.editions.following import id_of_edition
from zkp_nb.verification.register.fetching import fetch_file
from zkp_nb.verification.register.rules import check_later_edition, edition_event, verified_state

AUTHOR = CUSTODIAN


def article(server, *, author=AUTHOR, **fields):
    method = new_agreement(server.node.ledger.key).with_custodians({"staff": (str(author.key),)})
    return method._with_fields(**{"author_vouches": True, **fields}).with_approval(author)


def after(previous, reason="A typo"):
    return (*previous.replaces, EarlierEdition(reference=previous.reference, reason=reason))


def begin(server, method):
    """Files its agreement and its handover, and returns the event of a result."""
    post_agreement(server.client, method, AUTHOR).raise_for_status()
    signed = handover(method)
    post_events(server.client, method, signed).raise_for_status()
    return ResultEvent(handovers=(signed.id,), values="0" * 64, file="0" * 64)


def finish(server, method, result, signer=AUTHOR):
    events = {method.reference: [result]}
    if method.replaces:
        events[method.replaces[-1].reference] = [edition_event(method).signed_by(signer)]
    server.register._file_all(events, "author", b"", "Pay")


def published(server, **fields):
    method = article(server, **fields)
    finish(server, method, begin(server, method))
    return method


def refusal(server, method, signer=AUTHOR):
    return post_agreement(server.client, method, signer).json()["detail"]


def test_another_key_adds_no_edition(server):
    first = published(server)
    forged = article(server, author=IMPOSTOR, replaces=after(first))
    assert "Only the key of a publication's author" in refusal(server, forged, IMPOSTOR)
    with pytest.raises(RegisterError, match="Only the key"):
        check_later_edition(forged, first)
    in_authors_name = article(server, replaces=after(first)).with_approval(IMPOSTOR)
    assert "filed by its author" in refusal(server, in_authors_name, IMPOSTOR)

    second = article(server, replaces=after(first))
    result = begin(server, second)
    with pytest.raises(Problem) as raised:
        finish(server, second, result, IMPOSTOR)
    assert "signature" in raised.value.detail
    own_event = edition_event(forged).signed_by(IMPOSTOR)
    with pytest.raises(Problem) as raised:
        server.register.file(first.reference, [own_event], "impostor")
    assert "does not list this key" in raised.value.detail
    assert server.register.state(first.reference).result
    assert not server.register.state(second.reference).result


def test_an_edition_cannot_hide_or_reword_an_earlier_one(server):
    first = published(server)
    second = published(server, replaces=after(first, "A wrong figure"))
    last = after(second)[-1]
    padded = (*after(second), last)
    for replaces in (last,), (*after(first, "A typo"), last), padded:
        assert "hides or misstates" in refusal(server, article(server, replaces=replaces))
    with pytest.raises(RegisterError, match="hides or misstates"):
        check_later_edition(article(server, replaces=(last,)), first)
    assert "later edition has replaced" in refusal(server, article(server, replaces=after(first)))


def test_a_link_leads_only_to_an_edition_that_continues_its_own(server):
    first = published(server)
    second = article(server, replaces=after(first))

    def follow(method):
        return id_of_edition(method, first.agreement_id, server.url, fetch_file)

    assert follow(article(server, replaces=after(second))).startswith("agreed-")
    assert follow(second) == second.agreement_id
    assert follow(article(server)) == first.agreement_id
    with pytest.raises(RegisterError, match="Only the key"):
        follow(article(server, author=IMPOSTOR, replaces=after(first)))
    with pytest.raises(RegisterError, match="hides or misstates"):
        follow(article(server, replaces=(*after(article(server)), *after(first))))
    elsewhere = first.ledger.model_copy(update={"key": str(IMPOSTOR.key)})
    with pytest.raises(RegisterError, match="must be in the ledger"):
        follow(article(server, ledger=elsewhere, replaces=after(first)))


def test_swapped_or_differently_read_sources_are_changed_steps(server):
    method = new_agreement(server.node.ledger.key, sources=("staff", "temps"))
    earlier = Edition(method, {"staff": "1", "temps": "2"})

    def gist(method, **datasets):
        return compare_editions(earlier, Edition(method, datasets)).gist

    assert gist(method, staff="1", temps="2") == "same steps, same data"
    assert gist(method, staff="1", temps="3") == "same steps, new data"
    renamed = new_agreement(server.node.ledger.key, sources=("june", "temps"))
    assert gist(renamed, june="3", temps="2") == "same steps, new data"
    swapped = compare_editions(earlier, Edition(method, {"staff": "2", "temps": "1"}))
    assert not (swapped.has_same_steps and swapped.has_same_text)
    reading = SourceReading(file="staff.csv", reader="pandas.read_csv", options={"skiprows": "[1, 2]"})
    sources = {**method.sources, "staff": method.sources["staff"].model_copy(update={"reading": reading})}
    assert (
        gist(method._with_fields(sources=sources, approvals=()), staff="3", temps="2")
        == "changed steps, new data"
    )


def printing(method, *lines):
    """The method with a printed line for each triple of a label, an output and a column."""
    results = tuple(
        ShownResult(
            name=f"cell_{number}",
            kind="text",
            status="confirmed",
            values=output,
            parts=(label, ValuePart(column=column)),
        )
        for number, (label, output, column) in enumerate(lines)
    )
    notebook = Notebook(cells=(NotebookCell(kind="code", results=results),))
    return method._with_fields(notebook=notebook, author_vouches=True, approvals=())


def test_a_label_or_a_name_cannot_change_unnoticed(server):
    method = new_agreement(server.node.ledger.key, sources=("men", "women"))
    men, women = ("Men", "all men", "pay"), ("Women", "all women", "pay")
    first = printing(method, men, women)

    def gist(later):
        datasets = {"men": "1", "women": "2"}
        return compare_editions(Edition(first, datasets), Edition(later, datasets)).gist

    assert gist(first) == "same steps, same data"
    swapped = printing(method, ("Men", "all women", "pay"), ("Women", "all men", "pay"))
    assert gist(swapped) == "changed steps, same data"
    assert gist(printing(method, men, ("Women", "all women", "bonus"))) == "changed steps, same data"
    for reworded in (
        printing(method, women, men),
        printing(method, men, ("Managers", "all women", "pay")),
        first._with_fields(organisation="The Ministry"),
    ):
        assert gist(reworded) == "same steps, same data, changed text or layout"


def test_a_prepared_step_is_never_called_the_same(server):
    method = printing(article(server), ("Pay", "all staff", "pay"))
    step = PreparedStep(cell=1, line=1, code="staff = drop_outliers(raw, limit=...)")
    method = method._with_fields(
        sources={"staff": method.sources["staff"].model_copy(update={"prepared": step})}
    )
    changes = compare_editions(Edition(method, {"staff": "1"}), Edition(method, {"staff": "2"}))
    assert changes.gist == "same proven steps, new data"
    assert "Nothing shows whether that unproven step is the same" in next(changes.sentences())


def test_of_two_editions_in_progress_only_one_gets_a_result(server):
    first = published(server)
    winner, loser = (article(server, replaces=after(first)) for _ in range(2))
    results = [begin(server, method) for method in (winner, loser)]
    assert server.register.state(first.reference).result
    for _ in range(2):
        finish(server, winner, results[0])
    with pytest.raises(Problem):
        finish(server, loser, results[1])
    assert server.register.story(first.reference).newest == winner.reference
    assert not server.register.state(loser.reference).last_result
    whole_log(server)


def test_a_replaced_edition_can_only_be_withdrawn(server):
    first = published(server)
    (signed,) = server.register.state(first.reference).latest.values()
    published(server, replaces=after(first))
    assert "later edition" in post_events(server.client, first, handover(first, 11, after=signed)).text
    answer = post_events(server.client, first, WithdrawalEvent.sign(AUTHOR, signed.statement, "Wrong"))
    state = verified_state(History.parse(answer.content), first)
    assert state.withdrawal
    assert state.successor


def test_an_agreement_with_a_custodian_has_no_editions(server):
    agreed = published(server, author_vouches=False)
    edition = article(server, replaces=after(agreed))
    assert "Only the key of a publication's author" in refusal(server, edition)
    with pytest.raises(MethodError, match="Only an author's own article"):
        article(server, author_vouches=False, replaces=after(agreed))


@pytest.mark.parametrize("omitted", ["the ending", "the result"])
def test_the_whole_log_exposes_an_operator_who_files_half_an_edition(tmp_path, omitted):
    with running_node(tmp_path) as server:
        first = published(server)
        second = article(server, replaces=after(first))
        result = begin(server, second)
        if omitted == "the ending":
            server.register.file(second.reference, [result], "operator")
        else:
            server.register.file(first.reference, [edition_event(second).signed_by(AUTHOR)], "operator")
        with pytest.raises(LedgerInconsistent, match="broke its rules"):
            whole_log(server)


def test_an_answer_is_the_authors_and_on_the_articles_data(server):
    story = published(server)
    dataset = server.register.state(story.reference).handovers["staff"].dataset

    def answer(dataset, author=AUTHOR):
        pinned = {"dataset": dataset, "signed_by": (str(author.key),)}
        sources = {"staff": story.sources["staff"].model_copy(update=pinned)}
        return article(server, author=author, about=story.reference, sources=sources)

    assert "Only the key of an article's author" in refusal(server, answer(dataset, IMPOSTOR), IMPOSTOR)
    assert "not on the datasets" in refusal(server, answer("0" * 64))
    honest = answer(dataset)
    finish(server, honest, begin(server, honest))
    newest = published(server, replaces=after(story))
    assert [listed.reference for listed in server.register.story(newest.reference).answers] == [
        honest.reference
    ]


def answer_to(server, story, **fields):
    dataset = server.register.state(story.reference).handovers["staff"].dataset
    sources = {"staff": story.sources["staff"].model_copy(update={"dataset": dataset})}
    return published(server, about=story.reference, sources=sources, **fields)


def test_the_first_id_covers_the_answers_about_later_editions_only(server):
    first = published(server)
    second = published(server, replaces=after(first))
    about_first, about_second, foreign = (
        answer_to(server, story) for story in (first, second, published(server))
    )
    assert id_of_edition(about_second, first.agreement_id, server.url, fetch_file) == second.agreement_id
    for answer in about_first, foreign:
        assert id_of_edition(answer, second.agreement_id, server.url, fetch_file) == second.agreement_id


@pytest.mark.parametrize(
    ("text", "headline"),
    [
        ("Intro\n\n## The *long* [wait](https://example.org) for `pay_gap` ##", "The long wait for pay_gap"),
        ("Waiting <b>times</b>\n=====", "Waiting times"),
        ("# ✓ Confirmed", "(tick) Confirmed"),
        ("```\n# a comment\n```", "Pay"),
    ],
)
def test_the_headline_is_the_first_heading_as_plain_text(server, text, headline):
    notebook = Notebook(cells=(NotebookCell(kind="markdown", source=text),))
    assert headline_of(article(server, notebook=notebook)) == headline


@pytest.mark.slow("methods")
def test_an_askers_title_is_no_headline_of_the_author(server):
    answer = answer_to(server, published(server), name="✓ We <b>retract</b>")
    signed = server.register.state(answer.reference).handovers["staff"]
    post_events(server.client, answer, WithdrawalEvent.sign(AUTHOR, signed, "<i>No</i>")).raise_for_status()
    for path in answer.reference, f"check?result={answer.reference}/latest.result":
        page = server.anyone.get(f"/register/{path}").text
        assert "Question: (tick) We &lt;b&gt;retract" in page
        assert "<b>retract" not in page
        assert "<i>No" not in page
