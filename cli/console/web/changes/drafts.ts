/**
 * What users have typed into forms. It outlives its form: a look at another znode loses nothing, and closing
 * the page asks first.
 */
import { useState } from "preact/hooks";
import type { Change } from "./change.ts";

/** Drafts by form, such as `set /path`, then by field. */
const drafts = new Map<string, Record<string, unknown>>();

addEventListener("beforeunload", (event) => {
  if (drafts.size > 0) event.preventDefault();
});

/** True if any form has input that has been neither saved nor discarded. */
export function hasDrafts(): boolean {
  return drafts.size > 0;
}

/** @returns The znode of each draft, and the change that opens its form. */
export function listDrafts(): { readonly path: string; readonly change: Change }[] {
  return [...drafts.keys()].map((form) => {
    const [op, path] = [form.slice(0, form.indexOf(" ")), form.slice(form.indexOf(" ") + 1)];
    return { path, change: op === "create" ? { op, parent: path } : { op, path } as Change };
  });
}

export function hasUnsavedInput(form: string): boolean {
  return drafts.has(form);
}

/** True if a form has opened because the user walks through the tree. The keys then stay with the tree. */
export function isOpenedInPassing(form: string): boolean {
  return drafts.has(form) && Boolean(document.activeElement?.closest(".tree"));
}

export function getDraft<T>(form: string, field: string): T | undefined {
  return drafts.get(form)?.[field] as T | undefined;
}

/** @param value The field's draft; undefined removes the draft. */
export function storeDraft(form: string, field: string, value: unknown): void {
  const fields = { ...drafts.get(form), [field]: value };
  if (Object.values(fields).every((each) => each === undefined)) drafts.delete(form);
  else drafts.set(form, fields);
}

export function forgetDrafts(form: string): void {
  drafts.delete(form);
}

export function forgetAllDrafts(): void {
  drafts.clear();
}

/** Like `useState` for a form field. The initial value does not count as a draft. */
export function useDraft<T>(form: string, field: string, start: T): readonly [T, (next: T) => void] {
  const [first] = useState(start);
  const [value, setValue] = useState(getDraft<T>(form, field) ?? start);
  return [value, (next) => {
    setValue(next);
    storeDraft(form, field, next === first ? undefined : next);
  }];
}
