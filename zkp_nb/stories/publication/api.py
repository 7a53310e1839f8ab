"""What `zkp publish` does, for programs. Nothing here asks a question."""

from __future__ import annotations

import os
from collections.abc import Sequence
from pathlib import Path
from typing import Literal, TypeAlias

from zkp_nb.errors import MethodError
from zkp_nb.notebook import session
from zkp_nb.progress import Progress, with_progress_bar
from zkp_nb.signing.setups import SetupChoice
from zkp_nb.stories.publication.published import Published
from zkp_nb.stories.publication.request import read_request
from zkp_nb.util.connection import using_connection
from zkp_nb.util.shared_work import sharing_work

_Path: TypeAlias = str | os.PathLike[str]


@with_progress_bar
@sharing_work()
def publish_notebook(
    path: _Path,
    *,
    by: str | None = None,
    title: str | None = None,
    organisation: str = "",
    period: str = "",
    setup: SetupChoice | None = None,
    public: str | Sequence[str] = (),
    person: str | Sequence[str] = (),
    without: str | Sequence[str] = (),
    with_rows: str | Sequence[str] = (),
    with_code: bool = False,
    row_counts: bool = True,
    fresh_id: bool = False,
    edition: str | None = None,
    edition_of: str | None = None,
    earlier_figures: Literal["keep", "delete"] | None = None,
    include: str | Sequence[str] = (),
    site: _Path | Literal[False] | None = None,
    url: str | None = None,
    accept_warnings: bool = False,
    out: _Path | None = None,
    project: _Path | None = None,
    progress: Progress | None = None,
) -> Published:
    """RUNS a saved notebook on your data, proves its results, and returns the files for readers with the marks.

    Args:
        by: your public name; by default that of your key or your account.
        title: by default the file's name.
        organisation, period: whom and what time the data are about; by default your name and today.
        setup: "public" or "draft". By default the one of a signature, or else the public one if it is installed.
        public: small files, such as code lists, that are published whole.
        person: the column that identifies a person, as in `make_handover`.
        without: the results to leave out, such as "cell_4".
        with_rows: the results to publish although they show rows, if those are not people.
        with_code: publish the code too.
        row_counts: publish how many rows each step leaves.
        fresh_id: give the data new ids, which link them to no other publication and have no signature.
        edition: the public reason why it replaces the notebook's last publication.
        edition_of: the link or the result of the publication to replace, if it is another.
        site: the folder of your site, which any web host can serve. It is remembered for the notebook; False ends that.
        url: the permanent address at which readers will find that folder. A new site needs it.
        earlier_figures: whether a site or a register goes on serving the results of earlier editions. An edition
            needs it if it removes a result, or changes the steps of one that had a finding.
        include: results to publish although the notebook's last publication left them out, or "row-counts".
        accept_warnings: publish in spite of the warnings of the review.
        out: the result; by default beside the notebook. The page has its name with `.html` added.
        project: the folder of your project; by default `.zkp` beside the notebook.
        progress: is called with a stage, the work done and its total. If it is left out, a bar is shown.

    Raises:
        ZkpError: no result can be proven, or there are warnings that you have not accepted. It lists them.

    Examples:
        >>> published = zkp.publish_notebook("pay.ipynb", by="Pay desk")
        >>> published.result.name, [mark.state for mark in published.marks]
        ('pay.result', ['confirmable'])
    """
    options = {
        "by": by,
        "title": title,
        "organisation": organisation,
        "period": period,
        "setup": setup,
        "public": public,
        "person": person,
        "without": without,
        "with_rows": with_rows,
        "with_code": with_code,
        "no_row_counts": not row_counts,
        "fresh_id": fresh_id,
        "edition": edition,
        "edition_of": edition_of,
        "earlier_figures": earlier_figures,
        "include": include,
        "site": site,
        "url": url,
        "no_site": site is False,
        "yes": accept_warnings,
        "out": out,
        "project": project,
    }
    request = read_request(options)
    with session.lock:  # The compiler changes the working directory, which tracking relies on.
        publication = request.prepare(
            Path(path), progress, can_ask=False, connection=session.open_connection()
        )
        publication.check_decided()
        if publication.warnings and not accept_warnings:
            raise MethodError(
                "Nothing was published, because nobody has accepted these warnings.",
                why=" ".join(publication.warnings),
                todo="Leave results out with without=, or pass accept_warnings=True.",
            )
        return request.publish(publication, progress)


def withdraw_story(
    story: _Path, reason: str, *, site: _Path | None = None, project: _Path | None = None
) -> str:
    """Withdraws your publication with its editions and answers, and returns what you should know and do next.

    It cannot be undone. The figures leave its site or its server's public pages, and its text and steps stay.

    Args:
        story: its notebook, or the link or the result of any edition.
        reason: why it is withdrawn. Every reader sees it.
        site: the folder of its site, if your project does not know where that is.
        project: as in `publish_notebook`.

    Raises:
        ZkpError: it is not yours, or is in no site and on no server.

    Examples:
        >>> link = zkp.publish_notebook("pay.ipynb", site="site", url="https://example.org/stories").link
        >>> print(zkp.withdraw_story(link, "The payroll was incomplete"))
        `pay` is withdrawn. Its link says when and why. ...
    """
    request = read_request({"withdraw": reason or "", "site": site, "project": project})
    with using_connection(session.open_connection()):
        return " ".join(request.withdraw_story(os.fspath(story)))
