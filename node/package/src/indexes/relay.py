"""Serves package indexes on loopback, so that an installer needs none of their credentials.

The first line of standard input is JSON with the indexes' `urls` and pip's `options` for reaching
them. The script prints its base URL, below which index N is at `N/`, and runs until its input ends.

It serves only an index's pages and the files that they link to. Whoever finds the port therefore
cannot use the credentials for anything else on that host.
"""

from __future__ import annotations

import base64
import html
import ipaddress
import json
import os
import re
import secrets
import shutil
import ssl
import string
import sys
import threading
from contextlib import suppress
from html.parser import HTMLParser
from http.client import HTTPException
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any
from urllib import request
from urllib.error import HTTPError
from urllib.parse import quote, unquote, urldefrag, urljoin, urlsplit

PAGE = re.compile(r"(\d+)/((?:[A-Za-z0-9][\w.-]*/)?)")
FILE = re.compile(r"files/(\d+)/[^/]*?(\.metadata)?")
PAGE_BYTES_MAX = 256 << 20
TIMEOUT_SECONDS = 300


class Credentials(request.BaseHandler):
    """Adds a user and a password to requests for the scheme, host and port that they came with.

    urllib's own handler also sends them over plain HTTP, and keeps one pair per host.
    """

    def __init__(self) -> None:
        self.known: list[tuple[str, str]] = []

    def take(self, url: str) -> str:
        """Remembers a URL's user and password, and returns the URL without them."""
        parts = urlsplit(url)
        user, has_user, host = parts.netloc.rpartition("@")
        url = parts._replace(netloc=host).geturl()
        if has_user:
            pair = unquote(user if ":" in user else f"{user}:")
            self.known.append((url, f"Basic {base64.b64encode(pair.encode()).decode()}"))
        return url

    def http_request(self, asked: request.Request) -> request.Request:
        def closeness(known: tuple[str, str]) -> int:
            paths = [urlsplit(url).path or "/" for url in (known[0], asked.full_url)]
            return len(os.path.commonpath(paths))

        # Indexes on one host can have different users, so the closest one counts.
        candidates = [known for known in self.known if origin(known[0]) == origin(asked.full_url)]
        if candidates:
            asked.add_unredirected_header("Authorization", max(candidates, key=closeness)[1])
        return asked

    https_request = http_request


def origin(url: str) -> tuple[str, str | None, int]:
    parts = urlsplit(url)
    return parts.scheme, parts.hostname, parts.port or (443 if parts.scheme == "https" else 80)


class Proxies(request.ProxyHandler):
    """Adds what curl and pip know, and urllib does not: `all_proxy`, and networks in `no_proxy`."""

    def __init__(self, chosen: str | None) -> None:
        known = request.getproxies()
        self.exempt = known.get("no", "").split(",")
        # urllib cannot speak SOCKS.
        general = None if known.get("all", "").startswith("socks") else known.get("all")
        proxies = {scheme: chosen or known.get(scheme, general) for scheme in ("http", "https")}
        super().__init__({scheme: proxy for scheme, proxy in proxies.items() if proxy})

    def proxy_open(self, req: request.Request, proxy: str, type: str) -> Any:
        for entry in self.exempt:
            with suppress(ValueError):
                network = ipaddress.ip_network(entry.strip(), strict=False)
                if ipaddress.ip_address(urlsplit(req.full_url).hostname or "") in network:
                    return None
        return super().proxy_open(req, proxy, type)


class Indexes:
    def __init__(self, urls: list[str], options: dict[str, str]) -> None:
        self.base = ""
        self.files: list[str] = []
        self.lock = threading.Lock()
        self.credentials = Credentials()
        self.urls = [self.credentials.take(url) for url in urls]
        self.unverified_hosts = options.get("trusted-host", "").split()
        self.verified = self.opener(options, verifies=True)
        self.unverified = self.opener(options, verifies=False)

    def opener(self, options: dict[str, str], verifies: bool) -> request.OpenerDirector:
        tls = ssl.create_default_context()
        if authorities := options.get("cert") or os.getenv("REQUESTS_CA_BUNDLE"):
            tls.load_verify_locations(authorities)
        if "client-cert" in options:
            tls.load_cert_chain(options["client-cert"])
        if not verifies:
            tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE
        return request.build_opener(
            Proxies(options.get("proxy")),
            request.HTTPSHandler(context=tls),
            self.credentials,
        )

    def open(self, url: str) -> Any:
        parts = urlsplit(url)
        if parts.scheme not in ("http", "https"):
            raise ValueError("not a web address")
        is_trusted = any(host in self.unverified_hosts for host in (parts.hostname, parts.netloc))
        opener = self.unverified if is_trusted else self.verified
        headers = {"Accept": "text/html, */*;q=0.1", "User-Agent": "ganglion"}
        # Some indexes leave spaces in their links.
        asked = request.Request(quote(url, safe=string.punctuation), headers=headers)
        return opener.open(asked, timeout=TIMEOUT_SECONDS)

    def page(self, index: int, project: str) -> bytes:
        parts = urlsplit(self.urls[index])
        path = f"{parts.path.rstrip('/')}/{project}" if project else parts.path
        with self.open(parts._replace(path=path).geturl()) as response:
            links = Links(self, response.url)
            links.feed(response.read(PAGE_BYTES_MAX).decode(errors="replace"))
        return f"<!DOCTYPE html><html><body>{''.join(links.anchors)}</body></html>".encode()

    def local_url(self, url: str) -> str:
        """Returns a link to this server in place of one that may have a token in its path."""
        url, fragment = urldefrag(url)
        name = urlsplit(url).path.rpartition("/")[2]
        with self.lock:
            self.files.append(self.credentials.take(url))
            local = f"{self.base}files/{len(self.files) - 1}/{name}"
        return f"{local}#{fragment}" if fragment else local


class Links(HTMLParser):
    """Collects a page's links with their `data-` attributes, and nothing else of it."""

    def __init__(self, indexes: Indexes, url: str) -> None:
        super().__init__()
        self.indexes, self.url = indexes, url
        self.anchors: list[str] = []

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        target = dict(attrs).get("href")
        if tag == "base" and target:
            self.url = urljoin(self.url, target)
        elif tag == "a" and target:
            link = self.indexes.local_url(urljoin(self.url, target))
            kept = [("href", link), *(pair for pair in attrs if pair[0].startswith("data-"))]
            shown = " ".join(f'{name}="{html.escape(value or "")}"' for name, value in kept)
            name = urlsplit(link).path.rpartition("/")[2]
            self.anchors.append(f"<a {shown}>{html.escape(name)}</a>\n")


class Handler(BaseHTTPRequestHandler):
    indexes: Indexes
    prefix = f"/{secrets.token_hex(16)}/"

    def do_GET(self) -> None:
        route = self.path[len(self.prefix) :] if self.path.startswith(self.prefix) else ""
        try:
            if page := PAGE.fullmatch(route):
                body = self.indexes.page(int(page[1]), page[2])
                self.begin("text/html; charset=utf-8", str(len(body)))
                self.wfile.write(body)
            elif file := FILE.fullmatch(route):
                parts = urlsplit(self.indexes.files[int(file[1])])
                url = parts._replace(path=parts.path + (file[2] or "")).geturl()
                with self.indexes.open(url) as response:
                    self.begin("application/octet-stream", response.headers["Content-Length"])
                    shutil.copyfileobj(response, self.wfile)
            else:
                self.send_error(404)
        except HTTPError as error:
            self.send_error(error.code)
        except (OSError, HTTPException, ValueError, IndexError) as error:
            # The message could quote the URL.
            cause = getattr(error, "reason", error)
            self.send_error(502, f"cannot reach the index: {type(cause).__name__}")

    def do_HEAD(self) -> None:
        # uv then downloads a wheel instead of asking for ranges of it.
        self.send_error(405)

    def begin(self, content_type: str, length: str | None) -> None:
        self.send_response(200)
        self.send_header("Content-Type", content_type)
        if length is not None:
            self.send_header("Content-Length", length)
        self.end_headers()


def main() -> None:
    settings = json.loads(sys.stdin.readline())
    Handler.indexes = Indexes(settings["urls"], settings["options"])
    server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    Handler.indexes.base = f"http://127.0.0.1:{server.server_port}{Handler.prefix}"
    threading.Thread(target=server.serve_forever, daemon=True).start()
    print(Handler.indexes.base, flush=True)
    sys.stdin.read()


main()
