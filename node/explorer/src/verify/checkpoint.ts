/** The one cut that a verifier believes without proof. */
export interface Checkpoint {
  epoch: bigint;
  /** The cut id, in lowercase hex. */
  cut: string;
}

/** Parses `EPOCH:CUT`. Null if the text has another form. */
export function parseCheckpoint(text: string): Checkpoint | null {
  const [, epoch, cut] = /^(\d{1,20}):(?:0x)?([0-9a-f]{64})$/i.exec(text.trim()) ?? [];
  if (!epoch || !cut || BigInt(epoch) >> 64n) return null;
  return { epoch: BigInt(epoch), cut: cut.toLowerCase() };
}

export function formatCheckpoint({ epoch, cut }: Checkpoint): string {
  return `${epoch}:${cut}`;
}
