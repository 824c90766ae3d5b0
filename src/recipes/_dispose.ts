/**
 * `using` needs `Symbol.dispose`. Node 20 has it, but not in the sandboxes in which Jest and vitest run
 * tests.
 */
if (Symbol.dispose === undefined) Object.assign(Symbol, { dispose: Symbol.for("nodejs.dispose") });
