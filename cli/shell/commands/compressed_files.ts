/** `export` and `import` handle plain JSON only. For these formats they name a program to pipe through. */
export const compressedFormats = [
  { suffix: /\.gz(?:ip)?$/i, firstBytesHex: "1f8b", pack: "gzip", unpack: "gzip -dc" },
  { suffix: /\.zstd?$/i, firstBytesHex: "28b52ffd", pack: "zstd", unpack: "zstd -dc" },
  { suffix: /\.xz$/i, firstBytesHex: "fd377a585a00", pack: "xz", unpack: "xz -dc" },
  { suffix: /\.bz2$/i, firstBytesHex: "425a68", pack: "bzip2", unpack: "bzip2 -dc" },
  { suffix: /\.zip$/i, firstBytesHex: "504b0304", pack: "zip", unpack: "unzip -p" },
] as const;
