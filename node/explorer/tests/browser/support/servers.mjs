import { once } from "node:events";
import { createServer } from "node:http";

/** Serves `handler` on a free port of the loopback interface. */
export async function listen(handler) {
  const server = createServer(handler).listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address();
  const stop = () => {
    server.close();
    server.closeAllConnections();
    return once(server, "close");
  };
  return { port, url: `http://127.0.0.1:${port}/`, stop };
}

/** Returns a port that was free a moment ago. */
export async function freePort() {
  const { port, stop } = await listen();
  await stop();
  return port;
}
