"""Finds the destination of an author's new story, and the register of each earlier one."""

from __future__ import annotations

from pathlib import Path

from zkp_nb.formats.methods.document import Method
from zkp_nb.stories.publication.destinations import Destination, FileOnly, InSite, OnServer, Register
from zkp_nb.stories.sites.choice import Site, has_site, site_at
from zkp_nb.util.connection import current_connection
from zkp_nb.verification.register.links import Link


class Registers:
    """The server of the current connection, and the sites of a project. It reads each site once.

    Args:
        site: one that the author has named, which the project need not know.
    """

    def __init__(self, project: Path, site: Site | None = None) -> None:
        self.project = project
        self.site = site
        self._sites = {site.address: InSite(site)} if site else {}

    def destination(self) -> Destination:
        """Returns where a new story would go: to the named site, or else to the server, or else only to a file."""
        if self.site:
            return self.of_site(self.site.address)
        server = current_connection().server
        return OnServer(server) if server else FileOnly()

    def of(self, method: Method) -> Register:
        """Returns the register that a publication names."""
        assert method.ledger
        return self.of_site(method._site) if method._site else OnServer(method.ledger.address)

    def of_site(self, address: str) -> InSite:
        """Returns the site with an address."""
        if address not in self._sites:
            self._sites[address] = InSite(site_at(address, self.project))
        return self._sites[address]

    def has_result(self, method: Method) -> bool:
        """Whether a publication names a register that has ever filed a result of it."""
        return method.ledger is not None and self.of(method).state(method).last_result is not None

    def is_withdrawn(self, method: Method) -> bool:
        """Whether a publication names a register that has no current data of it."""
        return method.ledger is not None and not self.of(method).state(method).handovers

    def method(self, known: Method, reference: str) -> Method:
        """Returns the method with a reference, from the register of a known one. That one is returned as it is."""
        return known if reference == known.reference else self.of(known).method(reference)

    def linked_method(self, link: Link) -> Method:
        """Returns the method that a link names."""
        is_site = link.address in self._sites or has_site(link.address, self.project)
        register = self.of_site(link.address) if is_site else OnServer(link.address)
        return register.method(link.reference)
