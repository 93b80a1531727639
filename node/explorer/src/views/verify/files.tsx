// Opening and saving files.
import type { ComponentChildren } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { classes } from "../../ui/index.ts";

const REVOKE_AFTER_MS = 60_000;

export function download(name: string, content: Blob | string): void {
  const url = URL.createObjectURL(new Blob([content], { type: "application/octet-stream" }));
  Object.assign(document.createElement("a"), { href: url, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(url), REVOKE_AFTER_MS);
}

/** Takes files that are dropped anywhere on the page, and returns whether some are being dragged over it. */
function useDrop(onFiles: (files: File[]) => void): boolean {
  const [dragging, setDragging] = useState(false);
  const latest = useRef(onFiles);
  latest.current = onFiles;
  useEffect(() => {
    const listeners = new AbortController();
    const handle = (event: DragEvent) => {
      if (!event.dataTransfer?.types.includes("Files")) return;
      event.preventDefault();
      setDragging(event.type === "dragover");
      if (event.type === "drop") latest.current([...event.dataTransfer.files]);
    };
    for (const type of ["dragover", "dragleave", "drop"] as const) {
      addEventListener(type, handle, { signal: listeners.signal });
    }
    return () => listeners.abort();
  }, []);
  return dragging;
}

interface FilePickerProps {
  label: string;
  multiple?: boolean;
  onFiles: (files: File[]) => void;
  children: ComponentChildren;
}

export function FilePicker({ label, multiple, onFiles, children }: FilePickerProps) {
  const dragging = useDrop(onFiles);
  const choose = (input: HTMLInputElement) => {
    onFiles([...(input.files ?? [])]);
    // Lets the same file be chosen again after it was edited.
    input.value = "";
  };
  return (
    <div class={classes("verify-drop", dragging && "verify-drop-active")}>
      <label>
        {label}
        <input
          class="sr-only"
          type="file"
          multiple={multiple}
          onChange={(event) => choose(event.currentTarget)}
        />
      </label>
      <p class="hint">{children}</p>
    </div>
  );
}
