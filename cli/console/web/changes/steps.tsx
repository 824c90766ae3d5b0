/** A two-step form: first enter a change, then review its exact effect. Only the second step writes. */
import type { ComponentChildren } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { post } from "../api.ts";
import { goTo } from "../place.ts";
import { Waiting } from "../waiting.tsx";
import type { ReadyChange } from "./change.ts";
import { forgetDrafts, hasUnsavedInput } from "./drafts.ts";

export function Steps({ form: owner = "", title, notice, ready, review, children, onDone, onRefused }: {
  /** The key under which the form's drafts are stored; absent if the form has no input fields. */
  readonly form?: string;
  readonly title: ComponentChildren;
  /** A notice that is shown in both steps. */
  readonly notice?: ComponentChildren;
  /** The change to submit; null while the form is incomplete. */
  readonly ready: ReadyChange | null;
  /** Content of the second step: what the change will do. */
  readonly review: ComponentChildren;
  /** Fields of the first step; none if there is nothing to choose. */
  readonly children?: ComponentChildren;
  readonly onDone: () => void;
  readonly onRefused: () => void;
}) {
  const hasFields = children !== undefined;
  const [isReview, setIsReview] = useState(!hasFields);
  /** True while the write is in flight. It cannot be called back, so the form offers no way to cancel. */
  const [isBusy, setIsBusy] = useState(false);
  const [isLeaving, setIsLeaving] = useState(false);
  const [problem, setProblem] = useState<string | null>(null);
  const form = useRef<HTMLFormElement>(null);
  // Remember the focused element before a field takes the focus.
  const [focusBefore] = useState(document.activeElement as HTMLElement | null);
  useEffect(() => () => focusBefore?.focus({ preventScroll: true }), []);
  useLayoutEffect(() => {
    const wanted = isReview || isLeaving ? "button.main:enabled" : "input, textarea";
    (form.current?.querySelector<HTMLElement>(wanted) ?? form.current)?.focus();
    form.current?.scrollIntoView({ block: "nearest" });
  }, [isReview, isLeaving, isReview && ready !== null]);

  const close = () => {
    forgetDrafts(owner);
    onDone();
  };
  const cancel = () => hasUnsavedInput(owner) ? setIsLeaving(true) : close();
  const next = async (event: SubmitEvent) => {
    event.preventDefault();
    if (ready === null || isBusy || isLeaving) return;
    if (!isReview) return setIsReview(true);
    setIsBusy(true);
    setProblem(null);
    try {
      await post("write", ready.request);
      close();
      ready.onWritten?.();
      if (ready.then !== null) goTo(ready.then);
    } catch (error) {
      setProblem((error as Error).message);
      setIsBusy(false);
      onRefused();
    }
  };
  const onKeyDown = (event: KeyboardEvent) => {
    if (isBusy) return;
    if (event.key === "Enter" && (event.ctrlKey || event.metaKey)) {
      event.preventDefault();
      form.current?.requestSubmit();
    } else if (event.key === "Escape") {
      if (isLeaving) setIsLeaving(false);
      else if (isReview && hasFields) setIsReview(false);
      else cancel();
    }
  };
  return (
    <form
      class={`change${ready?.isDangerous === true ? " danger" : ""}`}
      ref={form}
      tabIndex={-1}
      onSubmit={next}
      onKeyDown={onKeyDown}
    >
      <h2>{title}</h2>
      {notice}
      {/* Not removed during the review: the fields keep what was typed. */}
      {hasFields && <div class="fields" hidden={isReview}>{children}</div>}
      {isReview && <div class="review">{review}</div>}
      {problem !== null && <p class="problem" role="alert">{problem}</p>}
      {isLeaving
        ? (
          <p class="actions" role="alert">
            <b>Throw away what you typed?</b>
            <button type="button" class="main" onClick={() => setIsLeaving(false)}>Keep it</button>
            <button type="button" onClick={close}>Throw it away</button>
          </p>
        )
        : (
          <p class="actions">
            <button type="submit" class="main" title="Ctrl+Enter" disabled={ready === null || isBusy}>
              {isReview ? ready?.verb ?? "…" : "Show what will happen"}
            </button>
            {isReview && hasFields && (
              <button
                type="button"
                disabled={isBusy}
                onClick={() => setIsReview(false)}
              >
                Back
              </button>
            )}
            <button type="button" title="Esc" disabled={isBusy} onClick={cancel}>Cancel</button>
          </p>
        )}
      {isBusy && <Waiting />}
    </form>
  );
}
