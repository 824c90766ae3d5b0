/**
 * `@peculiar/x509` needs this module loaded first. It has a file of its own because Bun's bundler runs the
 * CommonJS modules that a file imports after all others.
 */
import "reflect-metadata/lite";
