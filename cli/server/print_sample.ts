import type { CommandUnknownOpts } from "@commander-js/extra-typings";
import { writeErr, writeOut } from "../lib/kit/output.ts";
import { sampleConfig } from "../lib/server_config/sample_config.ts" with { type: "macro" };

export function printSample(command: CommandUnknownOpts): void {
  const given = command.options.filter((option) =>
    command.getOptionValueSource(option.attributeName()) === "cli"
  );
  const ignored = [...command.args, ...given.map(({ long }) => long)].filter((word) =>
    word !== "--sample-config"
  );
  if (ignored.length > 0) {
    writeErr(
      `zoon: warning: --sample-config always prints the same text, and ignores ${ignored.join(", ")}\n`,
    );
  }
  writeOut(sampleConfig());
}
