/** Splits server-sent events, which may arrive in arbitrary pieces, into the `data` of each. */
export class EventReader {
  private partialLine = "";
  private data: string[] = [];

  /** Returns the data of the events that `text` completes, without the final `[DONE]`. */
  feed(text: string): string[] {
    const lines = (this.partialLine + text).split("\n");
    this.partialLine = lines.pop() ?? "";
    const events: string[] = [];
    for (const line of lines.map((one) => one.replace(/\r$/, ""))) {
      if (line.startsWith("data:")) this.data.push(line.slice(line[5] === " " ? 6 : 5));
      else if (line === "" && this.data.length > 0) events.push(this.data.splice(0).join("\n"));
    }
    return events.filter((data) => data.trim() !== "[DONE]");
  }
}
