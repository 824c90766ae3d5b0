/** Names and grammar for the sentences of a report. */
import type { SavedRun } from "../saved_run.ts";

/** @returns Product and version of the servers, such as `Zoon 0.2.0`; "" if no server reported them. */
export function nameProduct({ ensembles: [{ servers }] }: Pick<SavedRun, "ensembles">): string {
  const names = servers.flatMap(({ version = "" }) =>
    version.replace(/.*-zoon-/, "Zoon ").replace(/^\d/, "Apache ZooKeeper $&") || []
  );
  return [...new Set(names)].join(" and ");
}

/** @returns The name of a run's servers, followed by `over TLS` if the bench connected with TLS. */
export function appendTls(name: string, { ensembles: [{ tls }] }: Pick<SavedRun, "ensembles">): string {
  return tls === true ? `${name} over TLS` : name;
}

/** @returns The beginning of a sentence: `3 servers do`, `Sites 2 ms apart do`, but `forceSync=no does`. */
export function appendVerb(subject: string, plural: string, singular = `${plural}s`): string {
  const verb = /^(?:\d\S* \w+s|servers|sites)(?: |$)/.test(subject) ? plural : singular;
  return `${beginSentence(subject)} ${verb}`;
}

/** A key of zoo.cfg keeps its spelling. */
export function beginSentence(subject: string): string {
  return subject.replace(/^s(?=(?:ervers|ites) )/, "S");
}

/** @returns For example `a, b and c`. */
export function joinWords(words: readonly string[]): string {
  return new Intl.ListFormat("en-GB").format(words);
}
