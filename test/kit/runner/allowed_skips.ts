const nightlyOnly = "it is slow, so only the nightly job runs it, with --long";

/**
 * The tests that may be skipped in CI. Any other skip fails there, so a missing program or permission cannot
 * switch tests off unnoticed.
 */
export const allowedSkips: readonly { readonly title: RegExp; readonly reason: string }[] = [
  { title: /^gtmk answers the trace mask/, reason: "it is for Apache's servers; Zoon has no trace mask" },
  { title: /conforms as a follower of \S+, in the long form$/, reason: nightlyOnly },
  { title: /^a copy of Apache 3\.8$/, reason: nightlyOnly },
  {
    title: /^PowerShell inserts each completion/,
    reason: "Debian has no package of PowerShell; it runs if pwsh is on the PATH",
  },
  { title: /^a damaged inode of ext4 /, reason: "it needs a loop device, which a container may lack" },
];
