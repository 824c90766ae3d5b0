/**
 * Most code of a short command runs once, so the executable and the npm package start with a JIT that
 * compiles late. Every process returns to the normal policy after 250 ms. A timer cannot fire
 * during synchronous work, so the process also returns to it once it has read 64 KiB of data or scripts.
 */
let inputBytesLeft = 64 * 1024;

export function scheduleNormalJitPolicy(): void {
  setTimeout(() => countInput(Infinity), 250).unref();
}

export function countInput(bytes: number): void {
  // The npm package also runs on later versions of Bun, which may drop this function.
  if (inputBytesLeft > 0 && (inputBytesLeft -= bytes) <= 0) Bun.unsafe.setJITPolicy?.(1);
}
