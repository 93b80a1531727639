"""A model server that streams slowly, as a real one does."""

import asyncio
import json
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress

from tests.harness.api import HOST

from . import wire

# A prompt with this prefix gets a slow stream. Others, such as round tasks, are answered at once.
SLOW_PROMPT = "slow stream "


class SlowUpstream:
    def __init__(self, tokens: int, rate: float) -> None:
        self.token_count = tokens
        self.rate = rate
        self.address = ""
        self.open_streams = 0
        self.peak_streams = 0

    def tokens(self, label: str) -> list[str]:
        """Returns tokens that name their stream and position, so that a mix-up is noticed."""
        return [f" {label}.{index}" for index in range(self.token_count)]

    async def handle(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with suppress(OSError, asyncio.IncompleteReadError):
            while True:
                head = (await reader.readuntil(b"\r\n\r\n")).decode().lower().split("\r\n")
                lengths = (line[15:] for line in head if line.startswith("content-length:"))
                body = await reader.readexactly(int(next(lengths, 0)))
                await self._respond(head[0].split()[1], body, writer)
        writer.close()

    async def _respond(self, path: str, body: bytes, writer: asyncio.StreamWriter) -> None:
        def begin(status: str, media_type: str) -> None:
            headers = f"content-type: {media_type}\r\ntransfer-encoding: chunked"
            writer.write(f"HTTP/1.1 {status}\r\n{headers}\r\n\r\n".encode())

        if path == wire.ROUTE:
            begin("200 OK", "text/event-stream")
            prompt = str(json.loads(body)["messages"][-1]["content"])
            if prompt.startswith(SLOW_PROMPT):
                await self._stream(prompt.removeprefix(SLOW_PROMPT), writer)
            else:
                await _send(writer, wire.event_stream(["Unknown."]))
        elif path == "/v1/models":
            begin("200 OK", "application/json")
            await _send(writer, wire.MODELS)
        else:
            begin("404 Not Found", "text/plain")
        # The empty chunk ends the response.
        await _send(writer, "")

    async def _stream(self, label: str, writer: asyncio.StreamWriter) -> None:
        clock = asyncio.get_running_loop().time
        start = clock()
        # Encoding each event as JSON would take processor time from the nodes.
        before, after = wire.delta_event(content="TOKEN").split("TOKEN")
        self.open_streams += 1
        self.peak_streams = max(self.peak_streams, self.open_streams)
        try:
            await _send(writer, wire.delta_event(role="assistant"))
            for count, token in enumerate(self.tokens(label), 1):
                await _send(writer, before + token + after)
                await asyncio.sleep(start + count / self.rate - clock())
            await _send(writer, wire.closing_events(self.token_count))
        finally:
            self.open_streams -= 1

    @contextmanager
    def serving(self) -> Iterator[None]:
        """Serves from a thread of its own."""
        loop = asyncio.new_event_loop()
        server = loop.run_until_complete(asyncio.start_server(self.handle, HOST, 0, backlog=4096))
        self.address = f"{HOST}:{server.sockets[0].getsockname()[1]}"
        thread = threading.Thread(target=loop.run_forever, daemon=True)
        thread.start()
        try:
            yield
        finally:
            loop.call_soon_threadsafe(loop.stop)
            thread.join()
            server.close()
            # The miner has stopped by now, so each handler ends with its connection.
            if handlers := asyncio.all_tasks(loop):
                loop.run_until_complete(asyncio.wait(handlers, timeout=5))
            loop.close()


async def _send(writer: asyncio.StreamWriter, text: str) -> None:
    data = text.encode()
    writer.write(b"%x\r\n%b\r\n" % (len(data), data))
    await writer.drain()
