/** Windows replacements for signals, process groups and /proc. They need Bun. */
import { dlopen } from "bun:ffi";

function openKernel() {
  return dlopen("kernel32.dll", {
    OpenProcess: { args: ["u32", "i32", "u32"], returns: "i64" },
    CloseHandle: { args: ["i64"], returns: "i32" },
    TerminateProcess: { args: ["i64", "u32"], returns: "i32" },
    K32GetProcessMemoryInfo: { args: ["i64", "ptr", "u32"], returns: "i32" },
    CreateJobObjectW: { args: ["ptr", "ptr"], returns: "i64" },
    AssignProcessToJobObject: { args: ["i64", "i64"], returns: "i32" },
    SetInformationJobObject: { args: ["i64", "i32", "ptr", "u32"], returns: "i32" },
    QueryInformationJobObject: { args: ["i64", "i32", "ptr", "u32", "ptr"], returns: "i32" },
  }).symbols;
}

let opened: ReturnType<typeof openKernel> | undefined;
const kernel = () => opened ??= openKernel();

/** The rights that `OpenProcess` is asked for. */
const Right = { terminate: 0x0001, readMemory: 0x0010, suspendResume: 0x0800, query: 0x1000 } as const;

/** @returns What `use` returns; false if the process cannot be opened. */
function withProcess(pid: number, rights: number, use: (handle: bigint) => boolean): boolean {
  const handle = kernel().OpenProcess(rights, 0, pid);
  if (handle === 0n) return false;
  try {
    return use(handle);
  } finally {
    kernel().CloseHandle(handle);
  }
}

/** Suspends or resumes a process. @returns False if that failed. */
export function setPaused(pid: number, isPaused: boolean): boolean {
  const name = isPaused ? "NtSuspendProcess" : "NtResumeProcess";
  const call = dlopen("ntdll.dll", { [name]: { args: ["i64"], returns: "i32" } }).symbols[name];
  return withProcess(pid, Right.suspendResume, (handle) => call(handle as never) === 0);
}

/** @returns Resident memory of a process in bytes; null if it has ended. */
export function readWorkingSet(pid: number): number | null {
  // PROCESS_MEMORY_COUNTERS: two 32-bit fields, the peak of the working set, the working set, and six more.
  const counters = new BigUint64Array(9);
  const isRead = withProcess(
    pid,
    Right.query | Right.readMemory,
    (handle) => kernel().K32GetProcessMemoryInfo(handle, counters, counters.byteLength) !== 0,
  );
  return isRead ? Number(counters[2]) : null;
}

const thisProcess = -1;
const JobInformation = { processIds: 3, extendedLimits: 9 } as const;
const killOnJobClose = 0x2000;
/** {@link WindowsJob.listOtherProcesses} lists this many processes at most. */
const listedMax = 4096;

/**
 * A job object with this process, all that it starts after {@link join}, and all that those start.
 *
 * This process joins, and not its child: the child could start a process before it is in the job.
 */
export class WindowsJob {
  static #own: WindowsJob | undefined;
  /** Only this process has the handle, so the job closes when this process ends. */
  readonly #handle = kernel().CreateJobObjectW(null, null);

  /**
   * Returns this process's job, created on the first call. @throws {Error} If Windows refuses to create it.
   */
  static join(): WindowsJob {
    return WindowsJob.#own ??= new WindowsJob();
  }

  private constructor() {
    if (kernel().AssignProcessToJobObject(this.#handle, thisProcess) === 0) {
      throw new Error("Windows refused to create a job object for this process");
    }
  }

  /** Decides whether Windows kills the other processes when this one ends, however it ends. */
  setKillAtExit(isKilled: boolean): void {
    // JOBOBJECT_EXTENDED_LIMIT_INFORMATION has 144 bytes, with LimitFlags at byte 16.
    const limits = new Uint32Array(36);
    limits[4] = isKilled ? killOnJobClose : 0;
    kernel().SetInformationJobObject(this.#handle, JobInformation.extendedLimits, limits, limits.byteLength);
  }

  /** @returns The ids of the other processes that still run. */
  listOtherProcesses(): number[] {
    // JOBOBJECT_BASIC_PROCESS_ID_LIST: two 32-bit counts, then 64 bits for each id.
    const list = new BigUint64Array(1 + listedMax);
    kernel().QueryInformationJobObject(this.#handle, JobInformation.processIds, list, list.byteLength, null);
    const listed = Number(list[0] >> 32n);
    return Array.from(list.subarray(1, 1 + listed), Number).filter((pid) => pid !== process.pid);
  }

  /** @param exitCode The exit code of the killed processes. */
  killOthers(exitCode: number): void {
    for (const pid of this.listOtherProcesses()) {
      withProcess(pid, Right.terminate, (handle) => kernel().TerminateProcess(handle, exitCode) !== 0);
    }
  }
}
