const SLICE_MS = 25;

export interface Progress {
  stage: "reading" | "decoding" | "checking";
  /** From 0 to 1, within the stage. */
  done: number;
}

/** Waits for the next task. Unlike a timer, a message is not delayed in a background tab. */
function nextTask(): Promise<void> {
  const { port1, port2 } = new MessageChannel();
  return new Promise((resolve) => {
    port1.onmessage = () => {
      port1.close();
      resolve();
    };
    port2.postMessage(null);
  });
}

/** Splits a long computation into slices, between which the page can paint and take input. */
export class Pacer {
  private sliceStart = performance.now();

  constructor(
    private readonly onProgress?: (progress: Progress) => void,
    private readonly signal?: AbortSignal,
  ) {}

  /** Pauses if the current slice is used up. Throws once the signal is aborted. */
  async tick(stage: Progress["stage"], done: number): Promise<void> {
    if (performance.now() - this.sliceStart < SLICE_MS) return;
    this.signal?.throwIfAborted();
    this.onProgress?.({ stage, done });
    await nextTask();
    this.sliceStart = performance.now();
  }
}
