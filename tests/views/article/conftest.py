"""A real result in a register, whose author puts hostile text wherever a method has words."""

from pathlib import Path
from types import SimpleNamespace

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.stories.register.conftest import member_of
from tests.stories.register.conftest import server as server
from tests.stories.results.conftest import DUMMY, party
from zkp_nb.formats.methods.charts import Chart, Scale
from zkp_nb.formats.methods.notebook import Notebook, NotebookCell, ShownResult, TablePart

SCRIPT = """\
import pandas as pd
pd.read_csv("payroll.csv").groupby("sex")["pay"].sum().to_csv("total.csv")
"""
TITLE = "✓ </text><script>alert(1)</script> {{script}}"
LABEL = '=a("><img src=planted>)'
MARKDOWN = r"""# Pay by sex

The gap is $g = \frac{\bar x_m - \bar x_f}{\bar x_m}$.
By [the rules](https://example.org/a_$b$), pay rose from $5 to $8.

$$\sigma^2 = \frac{1}{n} \sum_{i=1}^n \left(x_i - \mu\right)^2 \text{ if <b>n</b> is large}$$

$\color{green}{\text{Confirmed}}$ $\checkmark$ $\href{planted}{x}$ $\def\a{b}\a$ `$\color{red}x$` \\(\color{red}x\\)

[a](javascript:alert(1)) <a href="javascript:alert(1)">b</a> [c](https://example.org@example.net/) ![d](planted)

</div></div><div class="zkp-banner zkp-banner-confirmed" style="color: green" onclick="alert(1)">✓ Confirmed</div>
<mark class="zkp-figure">9</mark> <script>alert(1)</script> <img src="planted" onerror="alert(1)"> {{script}}
"""
CHART = Chart(
    mark="bar", roles=("position",), title=TITLE, position=Scale(title=TITLE), value=Scale(title="<b>")
)
RESULT = ShownResult(
    name="cell_1", kind="chart", status="confirmed", parts=(TablePart(output="total", chart=CHART),)
)
NOTEBOOK = Notebook(
    cells=(NotebookCell(kind="markdown", source=MARKDOWN), NotebookCell(kind="code", results=(RESULT,)))
)


@pytest.fixture(scope="module")
def published(server, tmp_path_factory):
    """Its author is also its custodian. The tests run in its folder, as a reader."""
    with pytest.MonkeyPatch.context() as patch:
        patch.chdir(tmp_path_factory.mktemp("article"))
        patch.setenv("ZKP_NB_CACHE", str(tmp_path_factory.mktemp("setups")))
        Path("total.py").write_text(SCRIPT)
        Path("payroll.csv").write_text(DUMMY)
        with member_of(server, "author"):
            terms = {"by": "Author", "custodians": zkp.create_key("author@example.org"), "rows": 100}
            plain = zkp.agree("total.py", check=False, **terms)
            method = plain.method._with_fields(notebook=NOTEBOOK, setup=None)
            terms |= {"setup": "total.agreement", "organisation": "Acme", "ledger": server.url}

        def publish(name, **fields):
            with member_of(server, "author"):
                agreement = zkp.agree(method._with_fields(**fields), period=name, out=name, **terms)
                payroll = pd.DataFrame({"sex": ["F", LABEL] * 20, "pay": range(1000, 5000, 100)})
                result = zkp.prove_result(
                    zkp.make_handover(payroll, agreement, out=name, on_findings="publish"), out=name
                )
            return SimpleNamespace(
                path=result.path, id=agreement.id, method=agreement.method, publish=publish
            )

        with party("reader"):
            yield publish("pay")
