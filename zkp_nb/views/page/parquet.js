// Decodes one page of a flat Parquet column with hyparquet. Python reads and checks everything around the pages.

const hex = (bytes) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
const spelled = (value) => (value instanceof Uint8Array ? hex(value) : String(typeof value === "boolean" ? Number(value) : value));

/** Returns the function that `parquet_values.Decoder` describes. */
export function pageDecoder({ decompressPage, readDataPage, readDataPageV2 }, { readPlain }) {
  function decode(content, { kind, header, size, codec, element }) {
    const column = { type: element.type, element, codec, schemaPath: [{ element: {} }, { element, children: [] }] };
    if (kind === "data-v2") return readDataPageV2(content, { data_page_header_v2: header, uncompressed_page_size: size }, column);
    const page = decompressPage(content, size, codec);
    if (kind === "data") return readDataPage(page, header, column);
    const reader = { view: new DataView(page.buffer, page.byteOffset, page.byteLength), offset: 0 };
    return { definitionLevels: [], dataPage: readPlain(reader, element.type, header.num_values, element.type_length) };
  }
  return (content, description) => {
    try {
      const { definitionLevels, dataPage } = decode(content.toJs(), JSON.parse(description));
      return JSON.stringify([Array.from(definitionLevels), Array.from(dataPage, spelled)]);
    } catch {
      return "null";
    }
  };
}
