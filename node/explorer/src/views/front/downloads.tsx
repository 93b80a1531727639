// The buttons that download the package's archive and the public leader.
import { useState } from "preact/hooks";
import { request, toApiError } from "../../api/client.ts";
import { useBoard, useOptional } from "../../api/hooks.ts";
import type { Download, Downloads, LeaderDownload } from "../../api/types.ts";
import { classes, formatBytes, Icon } from "../../ui/index.ts";

/** The node's fetching goes on between epochs. */
const INTERVAL_MS = 10_000;

export interface Offers {
  loading?: boolean;
  archive?: Download;
  /** The leader of the page's track. */
  leader?: LeaderDownload;
}

/** Empty while the offers load, and if the node has no such route. */
export function useOffers(isWanted = true): Offers {
  const { data, loading } = useOptional<Downloads>(isWanted ? "v1/downloads" : null, {
    everyMs: INTERVAL_MS,
  });
  const { leader } = useBoard();
  // The two answers can be an epoch apart, and an offer for another leader would have the wrong label.
  const offer = data?.leaders.find((one) => one.commitment === leader?.commitment);
  return { loading, archive: data?.package ?? undefined, leader: offer };
}

const BUSY = "This node cannot send it just now. Try again in a minute.";
const WITHDRAWN = "This node no longer offers it.";

/** A browser reports a refused download without a reason, so the page asks first. */
async function refusalOf(url: string): Promise<string | undefined> {
  try {
    await request(url, { method: "HEAD" });
    return undefined;
  } catch (error) {
    const { status, transient, message } = toApiError(error);
    return transient ? BUSY : [403, 404].includes(status) ? WITHDRAWN : message;
  }
}

interface ButtonProps {
  of: Download | undefined;
  /** Completes "Download …". */
  what: string;
  primary?: boolean;
}

/** Renders nothing unless the node can send the archive now. */
export function DownloadButton({ of, what, primary }: ButtonProps) {
  const [refusal, setRefusal] = useState<string>();
  if (!of?.url) return null;
  const { url, file_name, bytes } = of;
  const start = async (event: Event) => {
    event.preventDefault();
    const found = await refusalOf(url);
    setRefusal(found);
    // The browser saves the file itself, so that a large one never passes through the page's memory.
    if (!found) Object.assign(document.createElement("a"), { href: url, download: file_name }).click();
  };
  return (
    <>
      <a
        class={classes("button", primary && "primary")}
        href={url}
        download={file_name}
        onClick={(event) => void start(event)}
      >
        <Icon name="download" /> Download {what} <span class="nowrap">({formatBytes(bytes)})</span>
      </a>
      {refusal && (
        <p class="download-refusal" role="alert">
          {refusal}
        </p>
      )}
    </>
  );
}
