// Runs Python beside the page, out of what the page holds. It fetches no code.

const addressOf = (source) => URL.createObjectURL(new Blob([source], { type: "text/javascript" }));
const module = (source) => import(addressOf(source));
let inside;
let graphScript;

const tasks = {
  async start(parts) {
    // Pyodide wants to run in a module, which browsers do not start from a file. This is how it tells.
    globalThis.importScripts = undefined;
    const files = Object.assign(...(await Promise.all(Object.values(parts).map(unpacked))));
    const text = (name) => new TextDecoder().decode(files[name]);
    globalThis.fetch = async (url) =>
      new Response(files[String(url).split("/").pop()], { headers: { "Content-Type": "application/wasm" } });
    const { loadPyodide } = await module(text("pyodide.mjs"));
    const python = await loadPyodide({
      indexURL: "https://page.invalid/",
      createPyodideModule: (await module(text("pyodide.asm.mjs"))).default,
      lockFileContents: { ...JSON.parse(text("pyodide-lock.json")), packages: {} },
    });
    const names = Object.keys(files).filter((name) => name.startsWith("page/"));
    const folders = new Set(names.map((name) => name.slice(0, name.lastIndexOf("/"))));
    for (const folder of folders) python.FS.mkdirTree(`/${folder}`);
    for (const name of names) python.FS.writeFile(`/${name}`, files[name], { canOwn: true });
    python.runPython("import sys; sys.path.insert(0, '/page'); sys.dont_write_bytecode = True");
    inside = python.pyimport("zkp_nb.views.page.inside");
    inside.preload();
    inside.signatures_by(python.pyimport("ecdsa"));
    graphScript = text("page/zkp_nb/views/static/graph.js");
    await module(text("mcl.js")); // which sets `self.mcl`
    const { arithmetic } = await module(text("page/zkp_nb/views/page/arithmetic.js"));
    inside.curves_by(await arithmetic(self.mcl, () => postMessage({ equation: true })));
    // A blob has no folder, so the imports among hyparquet's modules are given addresses too.
    const linked = (name) => text(name).replace(/^(import .* from )'\.\/(\w+\.js)'/gm, (_, start, other) => `${start}'${addressOf(linked(other))}'`);
    const { pageDecoder } = await module(text("page/zkp_nb/views/page/parquet.js"));
    inside.parquet_by(pageDecoder(await module(linked("datapage.js")), await module(linked("plain.js"))));
  },
  async check(received, own, entered, register) {
    const askRegister = register && ((path) => getSynchronously(new URL(path, register)));
    return JSON.parse(inside.check(await contents(received), await contents(own), JSON.stringify(entered), askRegister));
  },
  graphScript: () => graphScript,
  proofs: () => JSON.parse(inside.proofs()),
};

// [status, bytes] of a response, with the status 0 if there is none. Python cannot wait for a promise.
function getSynchronously(url) {
  const request = new XMLHttpRequest();
  try {
    request.open("GET", url, false);
    request.timeout = 30_000;
    request.responseType = "arraybuffer";
    request.setRequestHeader("Zkp-For-Page", "1");
    request.setRequestHeader("Cache-Control", "no-cache");
    request.send();
    return [request.status, new Uint8Array(request.response)];
  } catch {
    return [0, new Uint8Array()];
  }
}

const contents = (files) => Promise.all(files.map(async ([path, file]) => [path, new Uint8Array(await file.arrayBuffer())]));

// The files of a .tar.gz in the ustar format, by their paths.
async function unpacked(archive) {
  const stream = new Response(archive).body.pipeThrough(new DecompressionStream("gzip"));
  const tar = new Uint8Array(await new Response(stream).arrayBuffer());
  const files = {};
  const decoder = new TextDecoder();
  for (let at = 0; tar[at]; ) {
    const field = (from, size) => decoder.decode(tar.subarray(at + from, at + from + size)).replace(/\0.*/s, "");
    const size = parseInt(field(124, 12), 8);
    files[[field(345, 155), field(0, 100)].filter(Boolean).join("/")] = tar.subarray(at + 512, at + 512 + size);
    at += 512 * (1 + Math.ceil(size / 512));
  }
  return files;
}

let last = Promise.resolve();
onmessage = ({ data: [task, ...given] }) => {
  last = last.then(async () => {
    try {
      postMessage({ answer: await tasks[task](...given) });
    } catch (error) {
      postMessage({ error: String(error.message ?? error).trim().split("\n").pop().replace(/^[\w.]+: /, "") });
    }
  });
};
