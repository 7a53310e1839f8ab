"""What test_public_pages.py shares with other tests."""

from pathlib import Path

import zkp_nb as zkp
from tests.stories.methods.shown.notebooks import write_notebook
from tests.stories.register.conftest import member_of, signing_unaccepted

WRITTEN = [
    "df.groupby('sex').pay.sum().to_csv('totals.csv')",
    "df[['pay']].agg(['max']).to_csv('top.csv')",
]


def file_result_of(job, server, cells, real):
    write_notebook(Path(), cells)
    with member_of(server, "union"):
        terms = {
            "organisation": "Other Ltd",
            "period": "2026",
            "ledger": server.url,
            "setup": "total.agreement",
        }
        agreement = zkp.agree("job.ipynb", by="Union", custodians=job.key, check=False, **terms)
    with member_of(server, "custodian"), signing_unaccepted():
        handover = zkp.make_handover(real, agreement)
    with member_of(server, "analyst"):
        result = zkp.prove_result(handover)
    assert zkp.check_result(result, agreement.id, online=True).verdict in ("confirmed", "no-figures")
    return agreement
