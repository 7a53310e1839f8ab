"""What a script gets from a library: a stand-in, the real member if that has no side effects, or an unknown value."""

from __future__ import annotations

import re
from functools import partial
from importlib import import_module
from importlib.util import find_spec
from pathlib import Path
from pkgutil import resolve_name
from types import ModuleType
from typing import Final

import numpy as np

from zkp_nb.formats.methods.table_calls import READERS
from zkp_nb.frontends.equivalents.registry import has_equivalents
from zkp_nb.frontends.python.libraries import FRONT_ENDS, Library
from zkp_nb.frontends.symbolic import CONTEXT, NO_FITTING, Unknown
from zkp_nb.stories.compiler.compilation import Problem, ProblemCode
from zkp_nb.stories.compiler.control_flow.exceptions import exit_script
from zkp_nb.stories.compiler.file_access import documents, files, readers
from zkp_nb.stories.compiler.libraries.constant_calls import library_member
from zkp_nb.stories.compiler.libraries.environment import Environment, from_environment, get_variable
from zkp_nb.stories.compiler.libraries.subplots import figure_and_axes
from zkp_nb.stories.compiler.objects.values import Foreign, Value
from zkp_nb.stories.compiler.session import current
from zkp_nb.util.reason_kinds import unsupported_name
from zkp_nb.util.reasons import Reason


def _any_of(names: str) -> re.Pattern[str]:
    """Matches these dotted names, and whatever is inside them."""
    return re.compile(rf"({'|'.join(names.split())})(\..*)?".replace("/", r"\."))


_DISPLAY: Final = _any_of(r"""
    matplotlib mpl_toolkits pylab seaborn plotly altair bokeh plotnine folium missingno IPython ipywidgets logging
    loguru structlog warnings traceback pprint rich tabulate colorama termcolor tqdm gc time/sleep sys/std(out|err)
    pandas/(options|plotting|reset_option) polars/Config numpy/(set_printoptions|seterr|errstate)
    (click|typer)/s?echo \w+/__version__""")
_ENVIRONMENT: Final = _any_of(
    r"time/(time|strftime|perf_counter|process_time|monotonic) sys/(version|executable)"
)
_IMPURE: Final = _any_of(r"""
    numpy/(random|load\w*|save\w*|genfromtxt|from(file|regex)|memmap|empty\w*|lib|ctypeslib|testing) os/path/get\w+
    pandas/(io|eval|testing|to_pickle|Excel\w+|HDFStore|api/extensions) (click|typer)/(prompt|confirm|edit|launch)""")
_PURE: Final = _any_of(r"""
    __future__ abc argparse attrs? bisect calendar click collections contextlib copy dataclasses datetime dateutil
    decimal enum fnmatch fractions functools getopt heapq itertools json math numbers numpy operator optparse pandas
    pathlib pytz re statistics string textwrap tomllib typer types typing typing_extensions unicodedata zlib zoneinfo
    csv/(reader|DictReader)
    ast/literal_eval io/(String|Bytes)IO os/(path|sep|pardir|curdir|linesep|getcwd|chdir|fspath|PathLike|name)
    sys/(argv|maxsize|float_info|version_info|platform) polars/exceptions scipy/(special|constants)
    yaml/((safe_|full_)?load|(Safe|Full)Loader|YAMLError) zkp_nb/stories/compiler""")
_READING: Final = _any_of("""
    pandas polars numpy scipy statsmodels sklearn lifelines linearmodels fairlearn pingouin tableone patsy xgboost
    lightgbm shap duckdb zkp_nb openpyxl xlsxwriter docx joblib/(dump|load) pickle csv yaml hashlib os shutil subprocess
    jinja2 mako markdown great_tables itables prettytable texttable pytablewriter stargazer dataframe_image df2img
    reportlab fpdf pptx humanize babel wordcloud squarify ydata_profiling pandas_profiling sweetviz skimpy
    holoviews hvplot cufflinks chart_studio pygal pywaffle joypy upsetplot matplotlib_venn adjustText
    imblearn catboost yellowbrick""")
"""Libraries that change no argument unless they are asked to."""


_PYLAB_BUILTINS: Final = ("abs", "bool", "bytes", "max", "min", "pow", "round")
"""`from pylab import *` brings in numpy's functions, but not those with these names."""


class Module(Library):
    """A module that is not the script's own."""

    def __getattr__(self, name: str) -> Value:
        if name.startswith("__"):
            raise AttributeError(name)
        return self.look_up(name)

    def look_up(self, name: str) -> Value:
        """A member or a submodule."""
        session, path = current(), f"{self.dotted_name}.{name}"
        if path in _REPLACED:
            return _REPLACED[path]
        if path == "sys.path":
            return session.code.search_path
        if re.fullmatch(r"(pandas|polars)\.(read|scan)_\w+", path) or READERS.fullmatch(path):
            return partial(readers.read_table, path)
        if re.fullmatch(r"pandas\.io(\.(stata|parsers|excel|json))?", path):
            return Module(path)
        if path.startswith("pandas.io.") and READERS.fullmatch(f"pandas.{name}"):
            return partial(readers.read_table, f"pandas.{name}")
        if path in ("matplotlib.pyplot", "pyarrow.parquet", "pyarrow.feather", "pyarrow.csv"):
            return Module(path)
        if re.fullmatch(r"tqdm(\.\w+)?\.tqdm", path):
            return _ProgressBar()
        if re.fullmatch(r"tqdm(\.\w+)?\.trange", path):
            return session.code.substitutes["tqdm_trange"]
        if path in ("matplotlib.pyplot.subplots", "pylab.subplots"):
            return partial(figure_and_axes, display(path))
        if self.dotted_name == "pylab" and name in _PYLAB_BUILTINS:
            return session.code.builtins[name]
        if self.dotted_name == "pylab" and name in ("np", *np.__all__):
            return Module("numpy") if name == "np" else Module("numpy").look_up(name)
        if _DISPLAY.fullmatch(path):
            return display(path)
        if _ENVIRONMENT.fullmatch(path):
            return from_environment(path, self._real(name))
        # `substitutes` imports helpers from this package. The stand-in for zkp_nb would load the SQL parser for them.
        is_own = path.startswith("zkp_nb.stories.compiler.")
        has_stand_ins = not is_own and (self.name in FRONT_ENDS or has_equivalents(self.name))
        if has_stand_ins and not find_spec(library := path.partition(".")[0]):
            # Arguments are bound by the real signatures. Without them, one could be misread.
            reason = session.reason(f"`{library}` is not installed.", "Install it with pip.")
            return Foreign(reason, only_reads=bool(_READING.fullmatch(path)), name=name)
        if has_stand_ins and not isinstance(member := self.member(name), Unknown):
            session.libraries.names[id(member)] = path, member
            if isinstance(member, Library):
                return Module(path if member.name == self.name else member.name)
            return member
        if _PURE.fullmatch(path) and not _IMPURE.fullmatch(path):
            return Module(path) if isinstance(member := self._real(name), ModuleType) else member
        unknown = Module(path).as_function()
        session.environment.may_have_others |= self.name == "dotenv" and _has_env_file()
        if self.name == "numpy.random":
            CONTEXT.get().generator = unknown
        return unknown

    def as_function(self) -> Foreign:
        """What stands for it if it is an unsupported function. Stand-ins take those of scikit-learn for modules."""
        path = self.dotted_name
        only_reads = bool(_READING.fullmatch(path))
        cause = unsupported_name(path)
        rewrite = ""
        if re.match(r"sklearn\.(model_selection|inspection)|xgboost|lightgbm|catboost", path):
            cause = Reason(cause.cause, code="fitted-model")
            rewrite = NO_FITTING
        code: ProblemCode = "" if only_reads else "unsupported-member"
        problem = Problem(current().location(), cause, rewrite, code, path)
        reason = current().reason_for(problem)
        return library_member(Foreign(reason, only_reads=only_reads, name=path.rpartition(".")[2]), path)

    def public_names(self) -> list[str]:
        """What `import *` binds."""
        module = import_module(self.dotted_name)
        return [*getattr(module, "__all__", (name for name in vars(module) if not name.startswith("_")))]

    def _real(self, name: str) -> Value:
        return resolve_name(f"{self.dotted_name}.{name}")


def _has_env_file() -> bool:
    folders = {folder for file in current().code.texts for folder in Path(file).parents} | {Path.cwd()}
    return any(any(folder.glob("*.env")) for folder in folders)


def set_member(module: Module, name: str, value: Value) -> None:
    """`module.name = value`."""
    path = f"{module.dotted_name}.{name}"
    if path in ("sys.argv", "sys.path"):
        module.look_up(name)[:] = value
    elif not _DISPLAY.fullmatch(path) and module.name != "sys":
        current().stop(f"The script replaces `{path}`.", "Call a function of your own instead.")


def display(name: str) -> Foreign:
    """Something that only shows, logs or draws what it is given."""
    reason = current().reason(
        Reason(
            f"The value comes from `{name}`, which is taken only to show things.",
            code="display-only",
            subject=name,
        ),
        "Use the table that goes into it, not what it returns.",
    )
    return Foreign(reason, is_display=True, name=name.rpartition(".")[2], dotted_name=name)


class _ProgressBar:
    """`tqdm`."""

    def __call__(self, iterable: Value = None, *_: Value, **__: Value) -> Value:
        return display("tqdm") if iterable is None else iterable

    def __getattr__(self, name: str) -> Foreign:
        if name.startswith("__"):
            raise AttributeError(name)
        return display("tqdm")


def _set_option(*args: Value) -> Foreign:
    if any(isinstance(arg, str) and "use_inf" in arg for arg in args):
        current().stop("This option changes what pandas computes.", "Use `replace` on the columns.")
    return display("set_option")


_REPLACED: Final[dict[str, Value]] = {
    **files.FUNCTIONS,
    **readers.FUNCTIONS,
    **dict.fromkeys(("pandas.set_option", "pandas.option_context"), _set_option),
    "json.dump": documents.dump,
    "json.dumps": documents.dumps,
    "sys.exit": exit_script,
    "os.getenv": get_variable,
    "os.environ": Environment(),
}
