#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""The options of routes, on a real HAProxy. The test is a trusted proxy, so it can name any visitor's address."""
import base64
import concurrent.futures
import contextlib
import json
import threading
import time
from pathlib import Path

import qdtest
from certificates import Authority
from ingress_case import rule, site, tls_secret
from kube_case import HTTPD, IMAGE, Response, manifest
from pending_upgrade import begin_upgrade, end_upgrade, findings
from qdtest import proves
from route_case import NGINX, Mirror, RouteCase

OFFICE = {"X-Forwarded-For": "203.0.113.7"}
HASHES = {  # of "open sesame"
    "apr": "$apr1$VgEdXFZO$AZUhFFbwukYPGSccEotYu.",
    "bcrypt": "$2y$05$abcdefghijklmnopqrstuupx2xBUC4954936wVIjyyPHmUBFu0wCW",
    "sha512": "$6$salt$Y6g9DOGvmKi.rUZj4wYRsu81e/xiQjZOHDVgZQsASfa8nA3EvFKBHUDMWxS2ICbOEloc1kersS3PKn8yosbNh1",
    "sha1": "{SHA}W8r/fyL/UzygmbNAjq2HbA67qac=",
    "plain": "{PLAIN}open sesame"}


def ours(**options: str) -> dict[str, str]:
    return {"quarterdeck/" + name.replace("_", "-"): value for name, value in options.items()}


def login(user: str, password: str = "open sesame") -> dict[str, str]:
    return {"Authorization": "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()}


class Verifier(Mirror):
    """The cookie is the status that it responds with."""

    def decide(self) -> tuple[int, list[tuple[str, str]]]:
        return int(self.headers.get("Cookie", 401)), [
            ("X-Who", "ann"), ("X-Token", "t" * 6000), ("Set-Cookie", "a=1"), ("Set-Cookie", "b=2"), ("Location", "/x")]


class Stream(Mirror):
    """Sends one chunk, and the second after as many seconds as the path says. With /close, it closes at once."""

    def do_GET(self) -> None:
        self.wfile.write(b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n3\r\none\r\n")
        self.close_connection = True
        if self.path != "/close":
            time.sleep(int(self.path[1:]))  # the silence is what is tested
            with contextlib.suppress(ConnectionError):
                self.wfile.write(b"3\r\ntwo\r\n0\r\n\r\n")

    do_DELETE = do_HEAD = do_GET


class Options(RouteCase):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.cluster.ctl("ingress", "enable", "--trusted-proxy", cls.ips[0])
        cls.serve("verifier", 9002, Verifier)
        cls.set_users("users", HASHES)
        cls.api.create(tls_secret("tls", Authority(cls.cluster.dir, "web").issue("limits.test")))

    @classmethod
    def set_users(cls, secret: str, hashes: dict[str, str]) -> None:
        file = "".join(f"{user}:{text}\n" for user, text in hashes.items())
        cls.api.apply(manifest("Secret", secret, data={"auth": base64.b64encode(file.encode()).decode()}))

    def post(self, host: str, body: object, headers: dict[str, str] | None = None) -> Response:
        with contextlib.closing(self.connect(host)) as client:
            client.request("POST", "/", body, headers or {})
            return Response(client.getresponse())

    def post_chunked(self, host: str, size: int, headers: dict[str, str] | None = None) -> Response:
        body = b"%x\r\n%s\r\n0\r\n\r\n" % (size, b"x" * size)
        return self.post(host, body, {"Transfer-Encoding": "chunked", **(headers or {})})

    def http2(self, host: str, options: str) -> str:
        """Returns the status."""
        return self.space.attempt(
            f"curl -sk --noproxy '*' --http2 -o /dev/null -w '%{{http_code}}' {options} "
            f"--resolve {host}:443:{self.ips[0]} https://{host}/").stdout

    @proves()
    def test_address_lists(self) -> None:
        self.ingress("lists", site("lists.test"), annotations={
            NGINX + "whitelist-source-range": "203.0.113.0/24, 2001:db8::/32", **ours(deny_list="203.0.113.9")})
        self.responds(403, "lists.test")
        for address, code in (("203.0.113.7", 200), ("203.0.113.9", 403), ("2001:db8::1", 200), ("2001:db9::1", 403),
                              ("::ffff:203.0.113.7", 200), ("2002:cb00:7107::1", 403),
                              ("203.0.113.7, 198.51.100.1", 403)):
            self.assertEqual(self.fetch("lists.test", headers={"X-Forwarded-For": address}).code, code, address)
        passed = self.fetch("lists.test", headers=OFFICE).body
        for name in ("x-real-ip", "x-forwarded-route"):
            self.assertEqual(self.fetch("lists.test", headers={name: passed[name]}).code, 403)
        self.assertIn("not from 203.0.113.9/32", self.cluster.ctl("ingress", "routes").stdout)

    @proves("OPS41")
    def test_passwords(self) -> None:
        self.ingress("word", site("word.test"), annotations={
            NGINX + "auth-type": "basic", NGINX + "auth-secret": "late", NGINX + "auth-realm": "Staff %[src] #1"})
        self.responds(503, "word.test")
        self.set_users("late", HASHES)
        self.assertIn('realm="Staff %[src] #1"', self.responds(401, "word.test").headers["WWW-Authenticate"])
        for user in [*HASHES] * 2:
            got = self.fetch("word.test", headers={**login(user), "Remote_User": "root", "Remote-Groups": "admins"})
            self.assertEqual(got.code, 200, user)
            self.assertEqual({name: value for name, value in got.body.items() if name.startswith(("remote", "auth"))},
                             {"remote-user": user})
            self.assertEqual(self.fetch("word.test", headers=login(user, "wrong")).code, 401)
        for wrong in (login("nobody"), login("apr", ""), login("", ""), login("apr", HASHES["apr"]),
                      {"Authorization": "Basic !"}, {"Authorization": "Bearer a"}):
            self.assertEqual(self.fetch("word.test", headers=wrong).code, 401, wrong)
        codes = [self.fetch("word.test", headers={**OFFICE, **login("plain", "wrong")}).code for _ in range(22)]
        self.assertEqual((codes[0], codes[-1]), (401, 429))
        self.set_users("late", {"apr": HASHES["apr"]})
        self.responds(401, "word.test", headers=login("bcrypt"))

    @proves()
    def test_no_spelling_of_a_path_avoids_its_restriction(self) -> None:
        self.ingress("open", rule("paths.test", ("/", "Prefix", "one"), ("/admin/public", "Prefix", "one")))
        self.ingress("shut", rule("paths.test", ("/admin", "Prefix", "one"), ("/key", "Exact", "one"),
                                  ("/wp", "ImplementationSpecific", "one")),
                     annotations=ours(auth_secret="users", auth_headers="X-Who"))
        self.responds(401, "paths.test", "/admin")
        expected = {
            400: "/%61dmin //admin /./admin /%2e/admin /ADMIN /admin;a /;a/admin /admin%2fa /%2fadmin /\\admin /admin. "
                 "/admin%20 /%2561dmin /admin%00 /%61dmin/%zz /a/../admin /admin/public/..%5ca /admin/public/..;/a "
                 "/admin/public/%252e%252e/a /%61dmin/PUBLIC /key/ /k%65y /%77p-login admin/a",
            401: "/admin/ /admin/a%20b /key /key?a /wp-login.php http://paths.test/admin",
            200: "/ /administrator /admin/public/a /key/a /a%2Fb /100%25 /a//b /.hidden /%C3%A9 /a?/../%zz"}
        wanted = {path: code for code, paths in expected.items() for path in paths.split()}
        self.assertEqual({path: self.fetch("paths.test", path).code for path in wanted}, wanted)
        forged = dict.fromkeys(["remote-user", "x_who", "x-auth-request-email", "x-original-url"], "root")
        self.assertNotIn("root", self.fetch("paths.test", headers=forged).text)

    @proves()
    def test_forward_authentication(self) -> None:
        asks = ours(auth_url="http://verifier/check?a=b", auth_headers="X-Who, X-Token, X-Role", ssl_redirect="false")
        self.ingress("asks", site("asks.test"), annotations=asks, tls=[{"secretName": "tls"}])
        asked = self.responds(401, "asks.test", "/a?b", headers={"X-Who": "root", "X-Forwarded-Uri": "/public"}).body
        self.assertEqual([asked.get(name) for name in ("path", "x-original-url", "x-forwarded-uri", "x-who")],
                         ["/check?a=b", "http://asks.test/a?b", "/a?b", None])
        got = self.post("asks.test", b"x" * 1_000_000, {"Cookie": "200", "X-Who": "root", "X-Role": "root"})
        self.assertEqual((got.body["x-who"], len(got.body["x-token"]), got.body["size"]), ("ann", 6000, 1_000_000))
        self.assertNotIn("root", got.text)
        self.assertEqual(got.headers.get_all("Set-Cookie"), ["a=1", "b=2"])
        self.assertEqual([self.http2("asks.test", f"-H 'Cookie: {code}'") for code in (200, 403)], ["200", "403"])
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            codes = pool.map(lambda code: self.fetch("asks.test", headers={"Cookie": str(code)}).code,
                             [202, 302, 403, 500] * 50)
            self.assertEqual(list(codes), [200, 302, 403, 503] * 50)
        self.ingress("asks", site("asks.test"), annotations={**asks, **ours(auth_signin="https://$host/in")})
        self.assertEqual(self.responds(302, "asks.test", "/a?b").headers["Location"],
                         "https://asks.test/in?rd=http%3A%2F%2Fasks.test%2Fa%3Fb")
        for url in ("http://missing/", "http://$host/check"):
            self.ingress("asks", site("asks.test"), annotations=ours(auth_url="http://verifier"))
            self.responds(401, "asks.test")
            self.ingress("asks", site("asks.test"), annotations=ours(auth_url=url))
            self.responds(503, "asks.test", headers={"Cookie": "200"})

    @proves()
    def test_the_annotations_in_the_manual_of_authentik(self) -> None:
        def annotate(snippet: str) -> None:
            self.ingress("outpost", site("outpost.test"), annotations={
                NGINX + "auth-url": "http://verifier.default.svc.cluster.local/outpost.goauthentik.io/auth/nginx",
                NGINX + "auth-signin": "https://outpost.test/start?rd=$scheme://outpost.test$escaped_request_uri",
                NGINX + "auth-response-headers": "Set-Cookie,X-Who\n# A comment, with 'quotes'",
                NGINX + "auth-snippet": f"# A comment; with a semicolon\n{snippet}\n"})
        header = "proxy_set_header X-Forwarded-Host "
        for good, bad in (("outpost.test;", "other.test;"), ("$http_host;", "$host; deny all;")):
            annotate(header + good)
            self.assertEqual(self.responds(200, "outpost.test", headers={"Cookie": "200"}).body["x-who"], "ann")
            self.assertEqual(self.fetch("outpost.test").code, 302)
            self.assertEqual(self.fetch("outpost.test", headers={"Cookie": "403"}).body["x-forwarded-host"],
                             "outpost.test")
            annotate(header + bad)
            self.responds(503, "outpost.test", headers={"Cookie": "200"})

    @proves()
    def test_a_cut_response_is_an_error_and_an_event_stream_lasts(self) -> None:
        def read(version: str, path: str, options: str = "") -> tuple[bool, str]:
            run = self.space.attempt(f"curl -fsk --noproxy '*' {version} {options} "
                                     f"--resolve events.test:443:{self.ips[0]} https://events.test{path}")
            return run.returncode == 0, run.stdout
        self.serve("events", 9013, Stream)
        self.ingress("events", site("events.test", "events"), annotations=ours(timeout="1", ssl_redirect="false"),
                     tls=[{"secretName": "events"}])
        self.api.create(tls_secret("events", Authority(self.cluster.dir, "events").issue("events.test")))
        self.eventually(lambda: read("--http2", "/0"), lambda got: got == (True, "onetwo"), "the route responds")
        for version in ("--http1.1", "--http2"):
            with self.subTest(version):
                self.assertEqual(read(version, "/0"), (True, "onetwo"))
                self.assertEqual([read(version, path)[0] for path in ("/3", "/close")], [False, False])
                self.assertFalse(read(version, "/3", "-X DELETE -d x")[0])
                self.assertTrue(read(version, "/0", "--head")[0])
                self.assertEqual(read(version, "/3", "-H 'Accept: text/event-stream'"), (True, "onetwo"))
        self.assertEqual([self.fetch(host, "/0").headers["Server"] for host in ("events.test", "none.test")],
                         ["HAProxy"] * 2)

    @proves()
    def test_a_verifier_of_another_namespace_must_consent(self) -> None:
        self.api.create(manifest("Namespace", "other"))
        self.expose("sso", 9002, "other")
        self.ingress("guest", site("guest.test"), annotations=ours(auth_url="http://sso.other.svc.cluster.local/"))
        self.responds(503, "guest.test")
        self.assertIn("quarterdeck/auth-for=default", self.wait_row("ingress routes", host="guest.test")["message"])
        self.kubectl("-n", "other", "annotate", "service", "sso", "quarterdeck/auth-for=default")
        self.responds(401, "guest.test")

    @proves()
    def test_limits_headers_and_prefixes(self) -> None:
        self.ingress("rate", site("rate.test"), annotations=ours(rate_limit="3/h"))
        self.ingress("chart", rule("limits.test", ("/chart(/|$)(.*)", "ImplementationSpecific", "one")),
                     annotations={NGINX + "rewrite-target": "/$2", NGINX + "ssl-redirect": "false"})
        self.ingress("limits", site("limits.test"), tls=[{"secretName": "tls"}], annotations=ours(
            body_limit="1k", strip_prefix="/app", timeout="2", connect_timeout="5", ssl_redirect="false",
            request_headers="X-A: 'a' %[src] #$b\nX-B:\nHost: inner", response_headers="X-C: d e\nServer:"))
        got = self.responds(200, "limits.test", "/app/a?b", headers={"X-A": "1", "X-B": "2"})
        self.assertEqual([got.body.get(name) for name in ("path", "x-forwarded-prefix", "x-a", "x-b", "host")],
                         ["/a?b", "/app", "'a' %[src] #$b", None, "inner"])
        self.assertEqual((got.headers["X-C"], got.headers["Server"]), ("d e", None))
        self.assertEqual([self.fetch("limits.test", path).body["path"] for path in ("/app", "/apple", "/chart/a")],
                         ["/", "/apple", "/a"])
        self.assertEqual([self.post("limits.test", b"x" * size).code for size in (1024, 1025)], [200, 413])
        self.assertEqual([self.post_chunked("limits.test", size).code for size in (1024, 1025)], [200, 413])
        unsized = [f"-d {'x' * size} -H Content-Length:" for size in (1024, 1025)]
        self.assertEqual([self.http2("limits.test", options) for options in ("", "-d a", *unsized)],
                         ["200", "200", "200", "413"])
        visitors = [f"2001:db8::{n}" for n in range(1, 5)] + ["203.0.113.1"] * 4 + ["203.0.113.2"]
        self.assertEqual([self.fetch("rate.test", headers={"X-Forwarded-For": each}).code for each in visitors],
                         [200, 200, 200, 429] * 2 + [200])

    @proves()
    def test_a_held_request_is_checked_and_changed_once(self) -> None:
        self.expose("slow", 9001)
        self.ingress("held", rule("held.test", ("/a", "Prefix", "slow")),
                     annotations=ours(auth_secret="users", strip_prefix="/a"))
        self.responds(401, "held.test", "/a")
        self.expose("slow", 9001, ready=False)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            held = self.eventually(lambda: pool.submit(self.fetch, "held.test", "/a/a/b", login("plain")),
                                   lambda each: concurrent.futures.wait([each], 1).not_done, "a request is held")
            self.expose("slow", 9001)
            self.assertEqual([held.result().body[name] for name in ("path", "remote-user")], ["/a/b", "plain"])

    @proves()
    def test_streamed_bodies_with_a_login_and_a_restart(self) -> None:
        """These requests run all three Lua scripts."""
        def upload(size: int) -> int:
            got = self.post_chunked("stream.test", size, {"Cookie": "200"})
            return got.body["size"] if got.code == 200 else got.code
        self.expose("store", 9001)
        self.ingress("stream", site("stream.test", "store"),
                     annotations={NGINX + "proxy-body-size": "100k", **ours(auth_url="http://verifier")})
        self.responds(200, "stream.test", headers={"Cookie": "200"})
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            self.assertEqual(list(pool.map(upload, [102_400, 102_401] * 100)), [102_400, 413] * 100)
            self.expose("store", 9001, ready=False)
            held = self.eventually(lambda: pool.submit(upload, 102_400),
                                   lambda each: concurrent.futures.wait([each], 1).not_done, "a request is held")
            self.expose("store", 9001)
            self.assertEqual(held.result(), 102_400)

    @proves()
    def test_the_limits_of_nginx_wait_for_the_migration(self) -> None:
        begin_upgrade(self, "nginx-annotations")
        paths = rule("old.test", ("/", "Prefix", "one"), ("/a/(.*)", "ImplementationSpecific", "one"))
        self.ingress("old", paths, annotations={
            NGINX + "proxy-body-size": "1", NGINX + "limit-rpm": "1", NGINX + "rewrite-target": "/$1"})
        self.assertEqual(self.responds(200, "old.test", "/a/b").body["path"], "/a/b")
        self.assertEqual({self.post("old.test", b"xx").code for _ in range(6)}, {200})
        self.assertRegex(" ".join(findings(self)), r"nginx-annotations:Ingress/\w+/old\b")
        end_upgrade(self)
        self.eventually(lambda: self.post("old.test", b"xx").code, lambda code: code == 413, "the limit applies")
        self.assertEqual(self.fetch("old.test", "/a/b").body["path"], "/b")
        self.responds(429, "old.test")

    @proves()
    def test_a_forwarded_domain(self) -> None:
        def forward(*options: str) -> list[str]:
            return ["ingress", "forward", "--http-only", "nas.test", f"{self.ips[0]}:9001",
                    *(f"--option={each}" for each in options)]
        for mistake, cause in (("password=sesame", "USER:PASSWORD"), ("pasword=", "Unknown"), ("a", "NAME=VALUE")):
            self.refuses(cause, *forward(mistake))
        self.assertNotIn("nas.test", self.kubectl("get", "ingress").stdout)
        self.cluster.ctl(*forward("password=ann:open sesame", "timeout=1h"))
        self.responds(200, "nas.test", headers=login("ann"))
        self.refuses("either a password or auth-url", *forward("auth-url=http://verifier"))
        self.cluster.ctl(*forward())
        self.cluster.ctl(*forward("allow-list=203.0.113.7", "allow-list=::1"))
        self.responds(403, "nas.test")
        self.assertEqual(self.fetch("nas.test", headers=OFFICE).code, 401)
        self.assertNotIn("sesame", self.kubectl("get", "ingress", "-o", "json").stdout)
        self.cluster.ctl(*forward("password=", "allow-list="))
        self.responds(200, "nas.test")
        self.cluster.ctl("ingress", "unforward", "nas.test")
        self.eventually(lambda: self.kubectl("get", "secrets").stdout, lambda text: "forward-" not in text,
                        "its Secret is deleted")

    @proves()
    def test_traffic_and_the_access_log(self) -> None:
        may_respond = threading.Event()

        class Slow(Mirror):
            def decide(self) -> tuple[int, list[tuple[str, str]]]:
                may_respond.wait()
                return super().decide()
        self.serve("counted", 9003, Slow)
        self.ingress("quiet", site("quiet.test"))
        self.ingress("loud", site("loud.test", "counted"), annotations=ours(access_log="true", deny_list="203.0.113.7"))
        self.responds(403, "loud.test", headers=OFFICE)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            pool.submit(self.fetch, "loud.test")
            try:  # the request lasts at least as long as the second listing
                for _ in range(2):
                    self.wait_row("ingress traffic", routes="loud.test/", requests=2)
            finally:
                may_respond.set()
        for host in ("quiet.test", "loud.test"):
            for path in ("/broken", "/page?token=sesame"):
                self.fetch(host, path)
        row = self.wait_row("ingress traffic", routes="loud.test/", requests=4, clientErrors=1, serverErrors=1)
        self.assertGreater(row["latencyMs"], 0)
        log = self.eventually(lambda: self.cluster.ctl("logs", "quarterdeck-ingress.service").stdout,
                              lambda text: 'loud.test "/page" 200' in text, "the request is logged")
        self.assertEqual([part in log for part in ('quiet.test "/broken" 500', 'quiet.test "/page', "sesame")],
                         [True, False, False])

    @proves()
    def test_a_silent_backend_times_out(self) -> None:
        listener = self.enterContext(self.space.socket())
        listener.bind((self.ips[0], 9004))
        listener.listen()
        self.expose("silent", 9004)
        self.ingress("silent", site("silent.test", "silent"), annotations=ours(timeout="1"))
        self.responds(504, "silent.test")

    @proves()
    def test_an_old_connection_is_not_held_for_a_missing_service(self) -> None:
        client = self.enterContext(contextlib.closing(self.connect("missing.test")))
        client.request("GET", "/")
        self.assertEqual(Response(client.getresponse()).code, 404)
        self.ingress("missing", site("missing.test", "missing"))
        self.responds(503, "missing.test")

        def status() -> int:
            client.request("GET", "/")  # the socket times out before a hold ends
            return Response(client.getresponse()).code
        self.eventually(status, lambda code: code == 503, "the old process relays the request")

    @proves()
    def test_a_unit(self) -> None:
        unit = Path(self.cluster.dir, "wiki.service")
        unit.write_text("[Service]\nExecStart=/bin/sleep 1000\n[X-Ingress]\nHost=unit.test\nRestrictedPort=9001\n"
                        "AuthSecret=users\nRequestHeaders=A: 1\nRequestHeaders=B: 2\n")
        self.cluster.ctl("unit", "submit", str(unit))
        self.cluster.ctl("unit", "start", unit.name)
        seen = self.responds(200, "unit.test", headers=login("apr")).body
        self.assertEqual((seen["a"], seen["b"], self.fetch("unit.test").code), ("1", "2", 401))

    @proves()
    def test_compose_and_qdctl(self) -> None:
        def up(name: str, **web: object) -> str:
            file = Path(self.cluster.dir, f"{name}.yaml")
            file.write_text(json.dumps({"name": name, "services": {"web_app": {
                "image": IMAGE, "command": ["sh", "-c", HTTPD], "restart": "always", "expose": [8080], **web}}}))
            return self.cluster.ctl("compose", "-f", str(file), "up", timeout=200).stderr
        labels = {"traefik.http." + name: value for name, value in {
            "routers.a.rule": "Host(`label.test`) && PathPrefix(`/app`)", "routers.a.middlewares": "all@docker",
            "middlewares.all.chain.middlewares": "lan,word,strip,safe", "middlewares.safe.headers.frameDeny": "true",
            "middlewares.lan.ipAllowList.sourceRange": "203.0.113.7", "middlewares.strip.stripPrefix.prefixes": "/app",
            "middlewares.word.basicAuth.users": "ann:" + HASHES["apr"].replace("$", "$$"),
            "routers.b.rule": "Host(`ask.test`)", "routers.b.middlewares": "ask",
            "middlewares.ask.forwardAuth.address": "http://web_app:8080/index.html"}.items()}
        domain = {"host": "shop.test", "port": 8080, "ssl-redirect": False, "response-headers": {"X-A": "1"}}
        up("shop", labels=labels, **{"x-quarterdeck-domains": [domain]})
        got = self.responds(200, "label.test", "/app/", headers={**OFFICE, **login("ann")})
        self.assertEqual(got.headers["X-Frame-Options"], "DENY")
        self.assertEqual([self.fetch("label.test", "/app/", each).code for each in (OFFICE, login("ann"))], [401, 403])
        self.responds(200, "ask.test")
        self.ingress("borrows", site("borrows.test"), annotations=ours(auth_url="http://web-app.shop:8080/"))
        self.responds(200, "borrows.test")  # the verifier is public at shop.test

        add = ("app", "domain", "add", "shop", "shop.test", "--option")
        self.refuses("expected USER:PASSWORD", *add, "password=sesame")
        self.cluster.ctl(*add, "password=ann:open sesame", "--option", "password=bob:é,b:c")
        self.responds(401, "shop.test")
        self.responds(503, "borrows.test")
        up("shop", labels=labels, **{"x-quarterdeck-domains": [{**domain, "response-headers": ["X-A: 2"]}]})
        self.eventually(lambda: self.fetch("shop.test"), lambda got: got.headers["X-A"] == "2", "the header changes")
        visitors = ({}, login("ann"), login("bob", "é,b:c"))
        self.assertEqual([self.fetch("shop.test", "/", each).code for each in visitors], [401, 200, 200])
        shown = self.cluster.ctl("app", "show", "shop", "--json").stdout
        shown += self.kubectl("-n", "shop", "get", "ingress,deploy", "-o", "json").stdout
        self.cluster.ctl(*add, "password=")
        self.responds(200, "shop.test")
        self.assertEqual([word for word in ("sesame", "apr1") if word in shown], [])

    def project(self, name: str, *domains: object) -> str:
        """Returns its file. It runs no pod, so an admitted visitor gets 503."""
        file = Path(self.cluster.dir, f"{name}.yaml")
        file.write_text(json.dumps({"name": name, "services": {"web": {
            "image": IMAGE, "scale": 0, "restart": "always", "expose": [8080], "x-quarterdeck-domains": domains}}}))
        return str(file)

    def restrictions(self, namespace: str) -> list[set[str]]:
        ingresses = json.loads(self.kubectl("-n", namespace, "get", "ingress", "-o", "json").stdout)["items"]
        return [{name for name in ("allow-list", "auth-secret")
                 if f"quarterdeck/{name}" in each["metadata"]["annotations"]} for each in ingresses]

    @proves()
    def test_a_script_adds_to_the_options_of_the_file(self) -> None:
        file = self.project("blog", {"host": "blog.test", "port": 8080, "password": "ann:word", "ssl-redirect": False})
        request = {"file": file, "domains": [{"domain": "blog.test"}],
                   "options": [{"option": "allow-list", "value": "203.0.113.7"}]}
        up = ("run", "--allow-read", self.cluster.dir, "-e", f"cluster.compose.up({json.dumps(request)})")
        for _ in range(2):
            self.cluster.ctl(*up)
            self.assertEqual(self.restrictions("blog"), [{"allow-list", "auth-secret"}])
        self.responds(401, "blog.test", headers=OFFICE)
        self.cluster.ctl("app", "domain", "add", "blog", "blog.test", "--option", "password=")
        self.cluster.ctl(*up)
        self.assertEqual(self.restrictions("blog"), [{"allow-list"}])


if __name__ == "__main__":
    qdtest.main()
