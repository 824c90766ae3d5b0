/** Where the pages of the manual are in the repository. */

/** The pages outside docs/guide. One that is not Markdown is a file to install, and is printed unchanged. */
export const otherPages: ReadonlyMap<string, string> = new Map([
  ...[
    "bench-report",
    "command-line",
    "console-rules",
    "environment",
    "exit-codes",
    "image",
    "json",
    "keys",
    "maximums",
    "metrics",
    "mntr",
    "shell-rules",
    "tls",
    "zk-scripts",
  ]
    .map((name) => [name, `docs/reference/${name}.md`] as const),
  ["changelog", "CHANGELOG.md"],
  ["zoon.service", "packaging/systemd/zoon.service"],
  ["alerts.yml", "packaging/monitoring/alerts.yml"],
  ["dashboard.json", "packaging/monitoring/dashboard.json"],
  ["compose.yaml", "packaging/container/compose.yaml"],
  ["kubernetes/kustomization.yaml", "packaging/kubernetes/kustomization.yaml"],
  ["kubernetes/zookeeper.yaml", "packaging/kubernetes/zookeeper.yaml"],
  ["kubernetes-tls/kustomization.yaml", "packaging/kubernetes-tls/kustomization.yaml"],
  ["kubernetes-tls/stateful_set.yaml", "packaging/kubernetes-tls/stateful_set.yaml"],
]);

export function locatePage(name: string): string {
  return otherPages.get(name) ?? `docs/guide/${name}.md`;
}

/** @returns The name of the page at a path; undefined if the manual lacks that file. */
export function findPage(path: string): string | undefined {
  return otherPages.keys().find((name) => locatePage(name) === path) ??
    /^docs\/guide\/(.*)\.md$/.exec(path)?.[1];
}

export function isMarkdown(name: string): boolean {
  return locatePage(name).endsWith(".md");
}
