/** Names and grammar for the sentences of a report. */
import type { SavedRun } from "../saved_run.ts";

/** How sentences name a variant. */
export interface Named {
  /** Name in words, which can follow "with": `3 servers`, or `fsyncs 2 ms slower`. */
  readonly name: string;
  /** Name as the subject of a sentence, such as `servers with fsyncs 2 ms slower` (default: `name`). */
  readonly subject?: string;
  /** True if the subject takes a plural verb. */
  readonly isPlural?: boolean;
}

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

export function getSubject({ name, subject = name }: Named): string {
  return subject;
}

/** @returns The beginning of a sentence: `3 servers do`, `Sites 2 ms apart do`, but `forceSync=no does`. */
export function appendVerb(named: Named, plural: string, singular = `${plural}s`): string {
  return `${beginSentence(named)} ${named.isPlural ? plural : singular}`;
}

/** A singular subject is a number, a letter or a key of zoo.cfg, and keeps its spelling. */
export function beginSentence(named: Named): string {
  const subject = getSubject(named);
  return named.isPlural ? subject[0].toUpperCase() + subject.slice(1) : subject;
}

/** @returns For example `a, b and c`. */
export function joinWords(words: readonly string[]): string {
  return new Intl.ListFormat("en-GB").format(words);
}
