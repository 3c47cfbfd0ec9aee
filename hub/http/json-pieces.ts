const PIECE_LENGTH = 100_000;

/**
 * Yields the JSON of an object in pieces, between the texts `before` and `after`. The view of a
 * large fleet has tens of megabytes, and as one string it would be copied several times.
 */
export function* jsonPieces(data: object, before = "", after = ""): Generator<Buffer> {
  let text = `${before}{`;
  const fields = Object.entries(data).filter(([, value]) => value !== undefined);
  for (const [position, [key, value]] of fields.entries()) {
    text += `${position > 0 ? "," : ""}${JSON.stringify(key)}:`;
    if (!Array.isArray(value)) {
      text += JSON.stringify(value);
      continue;
    }
    text += "[";
    for (const [index, item] of value.entries()) {
      text += `${index > 0 ? "," : ""}${JSON.stringify(item ?? null)}`;
      if (text.length < PIECE_LENGTH) continue;
      yield Buffer.from(text);
      text = "";
    }
    text += "]";
  }
  yield Buffer.from(`${text}}${after}`);
}
