"""Asks the register of an author's publication, whether that is a server or one of the author's sites."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.register import Story
from zkp_nb.parties.filing import filed_method, filed_state, filed_story
from zkp_nb.parties.register import unpublish_results, withdraw_handover
from zkp_nb.parties.sites.choice import Site, has_site, site_at
from zkp_nb.parties.sites.register import SiteRegister
from zkp_nb.parties.sites.updating import withdraw_from_site
from zkp_nb.util.connection import current_connection
from zkp_nb.verification.register.fetching import is_own_server
from zkp_nb.verification.register.links import Link
from zkp_nb.verification.register.rules import AgreementState


class Registers:
    """The server of the current connection, and the sites of a project. It reads each site once.

    Args:
        site: one that the author has named, which the project need not know.
    """

    def __init__(self, project: Path, site: Site | None = None) -> None:
        self.project = project
        self.site = site
        self._read: dict[str, SiteRegister] = {}

    def of_site(self, address: str) -> SiteRegister:
        """The register of the site with an address."""
        if address not in self._read:
            is_named = self.site is not None and self.site.address == address
            site = self.site if self.site and is_named else site_at(address, self.project)
            self._read[address] = SiteRegister(site)
        return self._read[address]

    def is_destination(self, method: Method) -> bool:
        """Whether a publication is where a new one would go: the named site, or else the server, or else nowhere."""
        if self.site:
            return method._site == self.site.address
        if method.ledger is None:
            return not current_connection().server
        return not method._site and is_own_server(method.ledger.address)

    def state(self, method: Method) -> AgreementState | None:
        """What its register holds now; None if it names none."""
        if not method._site:
            return filed_state(method)
        register = self.of_site(method._site)
        return register.state(method.reference) if register.holds(method.reference) else AgreementState()

    def has_result(self, method: Method) -> bool:
        """Whether its register has ever filed a result of it."""
        state = self.state(method)
        return state is not None and state.last_result is not None

    def story(self, method: Method) -> Story:
        """Its register's index of a publication."""
        return self.of_site(method._site).story(method.reference) if method._site else filed_story(method)

    def method(self, known: Method, reference: str) -> Method:
        """The method with a reference, from the register of a known one. That one is returned as it is."""
        if known._site and reference != known.reference:
            return self._site_method(known._site, reference)
        return filed_method(known, reference)

    def linked_method(self, link: Link) -> Method:
        """The method that a link names."""
        is_named = self.site is not None and self.site.address == link.address
        if is_named or has_site(link.address, self.project):
            return self._site_method(link.address, link.reference)
        from zkp_nb.ledger.register import download_method  # The HTTP client takes long to import.

        return download_method(link.address, link.reference)

    def is_withdrawn(self, method: Method) -> bool:
        """Whether its register has no current data of it."""
        state = self.state(method)
        return state is not None and not state.handovers

    def take_down(self, methods: Sequence[Method], reason: str) -> None:
        """Withdraws some parts of one story, and takes their figures off the public pages."""
        if address := methods[0]._site:
            withdraw_from_site(self.of_site(address).site, methods, reason)
            return
        for method in methods:
            if not self.is_withdrawn(method):
                withdraw_handover(method, reason, ask=False)
            unpublish_results(method)

    def _site_method(self, address: str, reference: str) -> Method:
        register = self.of_site(address)
        return register.method(register.state(reference))
