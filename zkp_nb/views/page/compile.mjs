// Compiles Python sources to the bytecode of Pyodide's own interpreter, which is not the version that builds the package.
//
//   node compile.mjs PYODIDE_FOLDER SOURCES.zip BYTECODE.zip

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";

const [folder, sources, bytecode] = process.argv.slice(2);
const { loadPyodide } = await import(pathToFileURL(join(folder, "pyodide.mjs")));
const python = await loadPyodide({ env: { PYTHONHASHSEED: "0" } });
python.FS.writeFile("/sources.zip", readFileSync(sources));
python.runPython(`
import marshal, warnings
from importlib.util import MAGIC_NUMBER
from zipfile import ZipFile

warnings.simplefilter("ignore")
with ZipFile("/sources.zip") as sources, ZipFile("/bytecode.zip", "w") as bytecode:
    for name in sources.namelist():
        # Only the standard library loses its docstrings and assertions.
        code = compile(sources.read(name), name, "exec", dont_inherit=True, optimize=2 * name.startswith("stdlib/"))
        # PEP 552: hash-based and unchecked, as there is no source beside it.
        bytecode.writestr(name, MAGIC_NUMBER + (1).to_bytes(4, "little") + bytes(8) + marshal.dumps(code))
`);
writeFileSync(bytecode, python.FS.readFile("/bytecode.zip"));
