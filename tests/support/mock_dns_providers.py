# SPDX-License-Identifier: GPL-3.0-or-later
"""The DNS APIs of Cloudflare, Porkbun, Hetzner and Gandi, behind an HTTPS proxy that forwards nothing.

Each provider has the one zone PROVIDER.co.test.
"""
import http.server
import json
import re
import socketserver
import ssl
import struct
import zlib
from collections.abc import Callable
from typing import Any

from certificates import Authority

TOKEN = "right-token-of-the-account"
SECOND_TOKEN = "second-token-of-the-account"
EMAIL = "owner@example.test"
Reply = tuple[int, Any]


def record_id(name: str, value: str) -> str:
    return str(zlib.crc32(f"{name} {value}".encode()))


def unquote(value: str) -> str:
    assert value[0] == value[-1] == '"', value
    return value[1:-1]


class Providers(http.server.ThreadingHTTPServer):
    def __init__(self, ca: Authority, publish: Callable[[str, list[str]], None]) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.publish = publish
        self.records: dict[str, list[str]] = {}  # the TXT values of each name
        self.overloads = 0  # so many of the next requests get status 503
        self.action: tuple[str, list[str]] | None = None  # Hetzner applies it when it is polled
        self.clients: set[str] = set()
        self.contexts = {}
        for host in ("api.cloudflare.com", "api.porkbun.com", "api.hetzner.cloud", "api.gandi.net"):
            self.contexts[f"{host}:443"] = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            self.contexts[f"{host}:443"].load_cert_chain(*ca.issue(host))

    def values(self, name: str) -> list[str]:
        return self.records.get(name, [])

    def store(self, name: str, values: list[str]) -> None:
        self.records[name] = values
        self.publish(name, values)

    def rows(self, form: str) -> list[dict[str, str]]:
        return [{"id": record_id(name, value), "type": "TXT", "name": name, "content": form % value}
                for name, values in self.records.items() for value in values]

    def delete(self, identifier: str) -> None:
        [row] = [row for row in self.rows("%s") if row["id"] == identifier]
        self.store(row["name"], [value for value in self.values(row["name"]) if value != row["content"]])


class Handler(http.server.BaseHTTPRequestHandler):
    server: Providers

    def log_message(self, *_: object) -> None:
        pass

    def do_CONNECT(self) -> None:
        self.wfile.write(b"HTTP/1.1 200 OK\r\n\r\n")
        with self.server.contexts[self.path].wrap_socket(self.connection.dup(), server_side=True) as tunnel:
            Handler(tunnel, self.client_address, self.server)

    def do_GET(self) -> None:
        text = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        assert not text or self.headers["Content-Type"] == "application/json"
        self.server.clients.add(self.headers["User-Agent"].split("/")[0])
        if self.server.overloads:
            self.server.overloads -= 1
            status, reply = 503, "Service unavailable"
        else:
            status, reply = getattr(self, self.headers["Host"].split(".")[1])(json.loads(text or "{}"))
        content = b"" if status == 204 else json.dumps(reply).encode()
        self.wfile.write(f"HTTP/1.0 {status} X\r\nContent-Length: {len(content)}\r\n\r\n".encode() + content)

    do_POST = do_PUT = do_DELETE = do_GET

    def matches(self, pattern: str) -> re.Match[str] | None:
        return re.fullmatch(pattern, f"{self.command} {self.path}")

    def bears(self, token: str) -> bool:
        return self.headers["Authorization"] == f"Bearer {token}"

    def cloudflare(self, body: Any) -> Reply:
        """SECOND_TOKEN may edit records, but sees no zone."""
        has_key = (self.headers["X-Auth-Email"], self.headers["X-Auth-Key"]) == (EMAIL, TOKEN)
        if not (has_key or self.bears(TOKEN) or self.bears(SECOND_TOKEN)):
            return 403, {"success": False, "errors": [{"code": 9109, "message": "Invalid access token"}]}
        records = "/client/v4/zones/023e105f/dns_records"
        result: Any
        if found := self.matches(r"GET /client/v4/zones\?name=(.*)"):
            is_visible = found[1] == "cloudflare.co.test" and not self.bears(SECOND_TOKEN)
            result = [{"id": "023e105f", "name": found[1]}] if is_visible else []
        elif found := self.matches(rf"GET {records}\?type=TXT&name=(.*)"):
            result = [row for row in self.server.rows('"%s"') if row["name"] == found[1]]
        elif found := self.matches(f"DELETE {records}/(.*)"):
            self.server.delete(found[1])
            result = {"id": found[1]}
        else:
            assert self.matches(f"POST {records}") and body["type"] == "TXT" and body["ttl"] >= 60
            name, value = body["name"], unquote(body["content"])
            self.server.store(name, [*self.server.values(name), value])
            result = {"id": record_id(name, value), **body}
        return 200, {"success": True, "errors": [], "result": result}

    def porkbun(self, body: Any) -> Reply:
        found = self.matches(r"POST /api/json/v3/dns/(create|delete|retrieve)/([^/]+)/?(\d*)")
        assert found
        if (body["apikey"], body["secretapikey"]) != (TOKEN, SECOND_TOKEN):
            return 400, {"status": "ERROR", "message": f"Invalid API key {body['apikey']}"}
        if found[2] != "porkbun.co.test":
            return 400, {"status": "ERROR", "message": "Invalid domain."}
        if found[1] == "retrieve":
            return 200, {"status": "SUCCESS", "records": self.server.rows("%s")}
        if found[1] == "delete":
            self.server.delete(found[3])
            return 200, {"status": "SUCCESS"}
        assert body["type"] == "TXT"
        name = f"{body['name']}.{found[2]}"
        self.server.store(name, [*self.server.values(name), body["content"]])
        return 200, {"status": "SUCCESS", "id": int(record_id(name, body["content"]))}

    def hetzner(self, body: Any) -> Reply:
        zone = "hetzner.co.test"
        if not self.bears(TOKEN):
            return 401, {"error": {"code": "unauthorized", "message": "unable to authenticate"}}
        if self.matches(f"GET /v1/zones/{zone}"):
            return 200, {"zone": {"id": 42, "name": zone}}
        if self.matches("GET /v1/actions/590000000000001") and self.server.action:
            self.server.store(*self.server.action)
            return 200, {"action": {"id": 590000000000001, "status": "success"}}
        if found := self.matches(f"POST /v1/zones/{zone}/rrsets/(.*)/TXT/actions/(add|remove)_records"):
            name = f"{found[1]}.{zone}"
            old, given = set(self.server.values(name)), {unquote(each["value"]) for each in body["records"]}
            self.server.action = name, sorted(old | given if found[2] == "add" else old - given)
            return 201, {"action": {"id": 590000000000001, "status": "running"}}
        found = self.matches(f"GET /v1/zones/{zone}/rrsets/(.*)/TXT")
        if found and (values := self.server.values(f"{found[1]}.{zone}")):
            return 200, {"rrset": {"ttl": 300, "records": [{"value": f'"{value}"'} for value in values]}}
        return 404, {"error": {"code": "not_found", "message": "not found"}}

    def gandi(self, body: Any) -> Reply:
        zone = "gandi.co.test"
        if not self.bears(TOKEN):
            return 403, {"code": 403, "message": "Access was denied to this resource."}
        if self.matches(f"GET /v5/livedns/domains/{zone}"):
            return 200, {"fqdn": zone}
        if found := self.matches(f"(GET|PUT|DELETE) /v5/livedns/domains/{zone}/records/(.*)/TXT"):
            name = f"{found[2]}.{zone}"
            if self.command == "PUT":
                assert body["rrset_values"] and body["rrset_ttl"] >= 300
                self.server.store(name, [value.strip('"') for value in body["rrset_values"]])
                return 201, {"message": "DNS Record Created"}
            if self.command == "DELETE":
                self.server.store(name, [])
                return 204, None
            if values := self.server.values(name):
                return 200, {"rrset_ttl": 300, "rrset_values": [f'"{value}"' for value in values]}
        return 404, {"code": 404, "message": "The resource could not be found."}


class ZoneResolver(socketserver.BaseRequestHandler):
    """Has only the zones' SOA records, which lego's own providers look for, and pebble's server lacks."""

    def handle(self) -> None:
        query, server = self.request
        question = query[12:query.index(b"\0", 12) + 5]
        is_soa = question[question[0] + 1:] == b"\2co\4test\0\0\6\0\1"
        answer = struct.pack("!3HI3H5I", 0xC00C, 6, 1, 60, 24, 0xC00C, 0xC00C, 1, 60, 60, 60, 60) if is_soa else b""
        server.sendto(query[:2] + struct.pack("!5H", 0x8580, 1, is_soa, 0, 0) + question + answer, self.client_address)
