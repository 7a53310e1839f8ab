"""The examples whose claims have a retired circuit, stated with that circuit."""

from tests.compatibility.examples import examples_of
from tests.legacy import claims

RETIRED_EXAMPLES = {
    name: example for name, example in examples_of(claims).items() if name.partition("-")[0] in claims.RETIRED
}
