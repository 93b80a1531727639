"""scripted.py COMMAND...: runs COMMAND with LLM_URL set to a scripted stand-in for a model."""

import json
import os
import re
import signal
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        prompt = request["messages"][-1]["content"]
        home = re.search(r"(?:lives in|moved to|settled in) (\w+)", prompt)
        reply = {"choices": [{"message": {"content": f"In {home[1]}." if home else "Yes."}}]}
        self.send_response(self.status())
        self.end_headers()
        self.wfile.write(json.dumps(reply).encode())

    def status(self) -> int:
        return 200

    def log_message(self, format: str, *args: object) -> None:
        pass


def main() -> None:
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    print("A script stands in for the language model. Set LLM_URL for a real one.", file=sys.stderr)
    server, parent = ThreadingHTTPServer(("127.0.0.1", 0), Handler), os.getpid()
    if os.fork():  # The command keeps this process's id, and so gets its signals.
        os.environ["LLM_URL"] = f"http://127.0.0.1:{server.server_port}/v1"
        os.execvp(sys.argv[1], sys.argv[1:])
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    server.timeout = 0.5
    while os.getppid() == parent:
        server.handle_request()


if __name__ == "__main__":
    main()
