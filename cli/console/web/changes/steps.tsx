/** A two-step form: first enter a change, then review its dry run. Only the second step writes. */
import type { ComponentChildren } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Preview } from "../../messages.ts";
import { post } from "../api.ts";
import { goTo } from "../route.ts";
import { Waiting } from "../waiting.tsx";
import type { Change, FormProps, ReadyChange } from "./change.ts";
import { forgetDrafts, hasUnsavedInput, isOpenedInPassing } from "./drafts.ts";
import { sendWrite } from "./send_write.ts";

export function Steps(
  { form: owner = "", title, notice, ready, review, children, onDone, onWritten, onRefused }:
    & Omit<FormProps<Change["op"]>, "change" | "now">
    & {
      /** The key under which the form's drafts are stored; absent if the form has no input fields. */
      readonly form?: string;
      readonly title: ComponentChildren;
      /** A notice that is shown in both steps. */
      readonly notice?: ComponentChildren;
      /** The change to submit; null while the form is incomplete. */
      readonly ready: ReadyChange | null;
      /** Content of the second step: what the change will do. */
      readonly review: (preview: Preview) => ComponentChildren;
      /** Fields of the first step; none if there is nothing to choose. */
      readonly children?: ComponentChildren;
    },
) {
  const hasFields = children !== undefined;
  const [isReview, setIsReview] = useState(!hasFields);
  /** True while the write is in flight. It cannot be called back, so the form offers no way to cancel. */
  const [isBusy, setIsBusy] = useState(false);
  const [isLeaving, setIsLeaving] = useState(false);
  const [problem, setProblem] = useState<string | null>(null);
  /** True after a failed write. A new dry run would describe another write, so only the user starts it. */
  const [hasFailed, setHasFailed] = useState(false);
  const [refusals, setRefusals] = useState(0);
  const [answer, setAnswer] = useState<
    { readonly asked: string; readonly preview?: Preview; readonly refusal?: string } | null
  >(null);
  const question = useRef<string | null>(null);
  // A new version of the data needs no new dry run: the form shows that itself.
  if (!isBusy) {
    question.current = isReview && !hasFailed && ready !== null
      ? JSON.stringify({ ...ready.request, version: 0, refusals })
      : null;
  }
  const asked = question.current;
  const isConfirming = isReview && !hasFailed;
  const { preview, refusal } = answer?.asked === asked ? answer : { preview: undefined, refusal: undefined };
  useEffect(() => {
    if (asked === null) return setAnswer(null);
    const own = new AbortController();
    post<Preview>("preview", ready?.request, own.signal).then(
      (preview) => setAnswer({ asked, preview }),
      (error: Error) => {
        if (own.signal.aborted) return;
        setAnswer({ asked, refusal: error.message });
        onRefused();
      },
    );
    return () => own.abort();
  }, [asked]);
  const isReady = ready !== null && (!isConfirming || (preview?.znodes ?? 0) > 0);
  const form = useRef<HTMLFormElement>(null);
  // Remember the focused element before a field takes the focus.
  const [focusBefore] = useState(document.activeElement as HTMLElement | null);
  useEffect(() => () => focusBefore?.focus({ preventScroll: true }), []);
  useLayoutEffect(() => {
    if (!isReview && !isLeaving && isOpenedInPassing(owner)) return;
    const wanted = isReview || isLeaving ? "button.main:enabled" : "input, textarea";
    (form.current?.querySelector<HTMLElement>(wanted) ?? form.current)?.focus();
    form.current?.scrollIntoView({ block: "nearest" });
  }, [isReview, isLeaving, isReview && answer !== null]);

  const close = () => {
    forgetDrafts(owner);
    onDone();
  };
  const cancel = () => hasUnsavedInput(owner) ? setIsLeaving(true) : close();
  const fail = (problem: string) => {
    // The user may have left the form during the write.
    if (form.current === null) return onWritten({ problem });
    setProblem(problem);
    setIsBusy(false);
    onRefused();
  };
  const next = async (event: SubmitEvent) => {
    event.preventDefault();
    if (!isReady || isBusy || isLeaving) return;
    setProblem(null);
    setHasFailed(false);
    if (!isConfirming) return setIsReview(true);
    setIsBusy(true);
    try {
      const written = await sendWrite(ready.request, preview?.seen);
      if (written.problem !== undefined && written.deletion === undefined) {
        setHasFailed(true);
        return fail(written.problem);
      }
      close();
      onWritten(written);
      if (ready.then !== null && written.problem === undefined) goTo(ready.then);
    } catch (error) {
      setRefusals(refusals + 1);
      fail((error as Error).message);
    }
  };
  const onKeyDown = (event: KeyboardEvent) => {
    if (isBusy) return;
    // A key that is held down since the first step confirms nothing.
    if (event.key === "Enter" && event.repeat && isReview) event.preventDefault();
    else if (event.key === "Enter" && (event.ctrlKey || event.metaKey)) {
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
      {/* The notice may be about the very write that is in flight. */}
      {!isBusy && notice}
      {/* Not removed during the review: the fields keep what was typed. */}
      {hasFields && <div class="fields" hidden={isReview}>{children}</div>}
      {preview !== undefined && (
        <div class="review">
          {review(preview)}
          {preview.warnings?.map((warning) => <p key={warning} class="notice">{warning}.</p>)}
        </div>
      )}
      {[...new Set([problem ?? [], refusal ?? []].flat())].map((text) => (
        <p key={text} class="problem" role="alert">{text}</p>
      ))}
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
            <button
              type="submit"
              class="main"
              title="Ctrl+Enter"
              hidden={!!refusal}
              disabled={!isReady || isBusy}
            >
              {!isConfirming
                ? "Show what will happen"
                : preview === undefined
                ? "…"
                : typeof ready?.verb === "function"
                ? ready.verb(preview)
                : ready?.verb}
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
      {(isBusy || (asked !== null && answer?.asked !== asked)) && <Waiting />}
    </form>
  );
}
