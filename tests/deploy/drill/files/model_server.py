"""A miner's model server. Start it with `python3 model_server.py &`.

It reads model.json for each request, so a new model needs no restart.
"""

import json
import statistics
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

MODEL = Path(__file__).with_name("model.json")


class Forecast(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        series = json.loads(self.rfile.read(int(self.headers["content-length"])))
        trend = statistics.linear_regression(range(-len(series), 0), series)
        answer = trend.intercept + json.loads(MODEL.read_text())["bias"]

        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps(answer).encode())


if __name__ == "__main__":
    ThreadingHTTPServer(("127.0.0.1", 8080), Forecast).serve_forever()
