/**
 * A field for data: text, a counter, or bytes in hexadecimal. Data that is packed with gzip is edited
 * unpacked.
 */
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { isSameBytes } from "../../../../src/base/bytes.ts";
import { decodeUtf8, isReadable } from "../data_view.ts";
import { pack, unpack } from "../gzip.ts";
import { indentJson } from "../indent_json.ts";
import { isOpenedInPassing, useDraft } from "./drafts.ts";
import { formatCounter, formatHex, parseCounter, parseHex } from "./hex_text.ts";
import { fromFieldText, toFieldText } from "./field_text.ts";

/** Longer data cannot be edited in hexadecimal. */
const hexBytesMax = 64 * 1024;

type Form = "text" | "number" | "hex";

const formNames: Readonly<Record<Form, string>> = { text: "Text", number: "Number", hex: "Hex" };

/** The current content of the data field, and its format. */
export interface Draft {
  readonly form: Form;
  readonly text: string;
  readonly isPacked: boolean;
  /** Length of a counter in bytes, which editing preserves; 0 for other data. */
  readonly counterBytes: number;
}

/** Name of the {@linkcode useDraft} field that holds the typed data. */
export const dataDraft = "data";

export function DataField({ form: owner, before, onChange }: {
  /** The key under which the form's drafts are stored. */
  readonly form: string;
  readonly before: Uint8Array<ArrayBuffer>;
  /** Called with the new data; null while the text is not valid. */
  readonly onChange: (data: Uint8Array<ArrayBuffer> | null) => void;
}) {
  const [start, setStart] = useState<Draft | null>(null);
  const [typed, setTyped] = useDraft<Draft | null>(owner, dataDraft, null);
  const draft = typed ?? start;
  const [problem, setProblem] = useState("");
  const field = useRef<HTMLTextAreaElement>(null);
  useEffect(() => {
    if (isOpenedInPassing(owner)) return;
    // The field appears a moment after the form. Another field of the form may have the focus by then.
    const [form, active] = [field.current?.form, document.activeElement];
    if (form === active || form?.contains(active) === false) field.current?.focus();
  }, [draft === null]);
  const [unpacked] = useState(() => unpack(before));
  /** Packing takes a moment, so an earlier edit may finish after a later one. */
  const latest = useRef<Draft>(null);
  useEffect(() => {
    void unpacked.then(({ bytes, packing, isCut }) => {
      const isPacked = packing !== null && !isCut;
      setStart(toDraft(isPacked ? bytes : before, isPacked));
    });
    if (typed !== null) void take(typed);
  }, []);

  const take = async (next: Draft) => {
    setTyped(next.form === start?.form && next.text === start.text ? null : next);
    latest.current = next;
    try {
      const bytes = encodeDraft(next);
      setProblem("");
      if (!next.isPacked) return onChange(bytes);
      // Packing the same content again gives other bytes.
      const old = await unpacked;
      const packed = old.packing !== null && isSameBytes(bytes, old.bytes) ? before : await pack(bytes);
      if (latest.current === next) onChange(packed);
    } catch (error) {
      setProblem(`${(error as Error).message}.`);
      onChange(null);
    }
  };
  const formatted = useMemo(() => draft?.form === "text" ? indentJson(toFieldText(draft.text)) : null, [
    draft,
  ]);
  if (draft === null) return null;
  const change = (form: Form) => {
    try {
      const bytes = encodeDraft(draft);
      const text = form === "hex"
        ? formatHex(bytes)
        : form === "number"
        ? formatCounter(bytes)
        : decodeUtf8(bytes);
      if (text === null) return setProblem("These bytes are not text.");
      if (form === "hex" && bytes.length > hexBytesMax) {
        return setProblem("The data is too long to edit in hex.");
      }
      setProblem("");
      const next = { ...draft, form, text };
      if (typed === null) setStart(next);
      else setTyped(next);
    } catch (error) {
      setProblem(`${(error as Error).message}.`);
    }
  };
  const forms: readonly Form[] = draft.counterBytes > 0 ? ["number", "hex"] : ["text", "hex"];
  const shown = toFieldText(draft.text);
  const edit = (text: string) =>
    take({ ...draft, text: fromFieldText(draft.text, text, (start ?? draft).text) });
  return (
    <div class="field">
      <div class="bar">
        <label for="data">Data</label>
        <small role="status">
          {problem || (draft.form === "text" ? describeJsonValidity(shown) : "")}
          {draft.isPacked && " Shown decompressed. It is gzipped again when saved."}
        </small>
        {formatted !== null && formatted !== shown && (
          <button
            type="button"
            class="small"
            onClick={() => edit(formatted)}
          >
            Add line breaks
          </button>
        )}
        <span class="choice" role="group" aria-label="Form">
          {forms.map((form) => (
            <button
              key={form}
              type="button"
              aria-pressed={form === draft.form}
              onClick={() => change(form)}
            >
              {formNames[form]}
            </button>
          ))}
        </span>
      </div>
      <textarea
        id="data"
        ref={field}
        rows={Math.min(24, Math.max(4, shown.split("\n").length + 1))}
        spellcheck={false}
        value={shown}
        onInput={(event) => edit(event.currentTarget.value)}
      />
    </div>
  );
}

/** @returns The data in the form that is easiest to edit. */
function toDraft(bytes: Uint8Array, isPacked: boolean): Draft {
  const text = decodeUtf8(bytes);
  if (text !== null && isReadable(text)) return { form: "text", text, isPacked, counterBytes: 0 };
  const counter = formatCounter(bytes);
  if (counter !== null) return { form: "number", text: counter, isPacked, counterBytes: bytes.length };
  return { form: "hex", text: formatHex(bytes), isPacked, counterBytes: 0 };
}

function encodeDraft({ form, text, counterBytes }: Draft): Uint8Array<ArrayBuffer> {
  switch (form) {
    case "text":
      return new TextEncoder().encode(text);
    case "number":
      return parseCounter(text, counterBytes);
    case "hex":
      return parseHex(text);
  }
}

/** A note on whether text that looks like JSON is valid. */
function describeJsonValidity(text: string): string {
  if (!/^\s*[[{]/.test(text)) return "";
  try {
    JSON.parse(text);
    return "Valid JSON.";
  } catch (error) {
    return `Not valid JSON: ${(error as Error).message}.`;
  }
}
