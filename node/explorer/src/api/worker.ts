// The shared worker. Browsers allow six connections per host, so all tabs share its one event stream.
import { follow, type Update } from "./feed.ts";

const tabs = new Set<MessagePort>();
let latest: Update | undefined;

self.addEventListener("connect", (event) => {
  for (const port of (event as MessageEvent).ports) {
    port.onmessage = ({ data: subscribed }: MessageEvent<boolean>) => {
      if (!subscribed) return void tabs.delete(port);
      tabs.add(port);
      if (latest) port.postMessage(latest);
    };
  }
});

void follow(
  { base: new URL("..", location.href).href, stream: typeof EventSource === "function" },
  (update) => {
    latest = update;
    for (const tab of tabs) tab.postMessage(update);
  },
);
