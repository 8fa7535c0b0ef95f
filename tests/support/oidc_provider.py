# SPDX-License-Identifier: GPL-3.0-or-later
"""A real OpenID Connect provider: npm's oidc-provider, which ./qd installs for the full tier.

Its sign-in page has one field, `login`, and a button. It asks for no password and no consent.
"""
import json
import ssl
import subprocess
import tempfile
import urllib.parse
import urllib.request
from pathlib import Path
from typing import Any

from certificates import Authority, openssl
from qdtest import SOURCE, wait_for

LIBRARY = Path(SOURCE, "build/oidc-provider/node_modules/oidc-provider/lib/index.js")
KEY_OPTIONS = {"RS256": ["RSA"], "PS256": ["RSA"], "EdDSA": ["ED25519"],
               "ES256": ["EC", "-pkeyopt", "ec_paramgen_curve:P-256"]}


def client(name: str, *redirects: str, secret: str = "") -> dict[str, Any]:
    """A client's registration. One without a secret is public, and must use PKCE."""
    proof = {"client_secret": secret} if secret else {"token_endpoint_auth_method": "none"}
    return {"client_id": name, "redirect_uris": list(redirects), **proof}


class OidcProvider:
    """Runs inside a `with` block. With `tls`, `ca_file` is the CA of its certificate."""

    def __init__(self, clients: list[dict[str, Any]], host: str = "127.0.0.1", port: int = 9400, tls: bool = False,
                 claims_in_id_token: bool = True) -> None:
        assert LIBRARY.exists(), "oidc-provider is missing; run ./qd deps --full"
        self._directory = tempfile.TemporaryDirectory(prefix="qd-oidc-")
        self._root = Path(self._directory.name)
        self._process: subprocess.Popen[bytes] | None = None
        authority = Authority(str(self._root)) if tls else None
        self.ca_file = authority.certificate if authority else None
        self.issuer = f"{'https' if tls else 'http'}://{host}:{port}"
        self._settings: dict[str, Any] = {
            "library": str(LIBRARY), "issuer": self.issuer, "host": host, "port": port, "clients": clients, "users": {},
            "tls": authority.issue("provider", host) if authority else [], "claimsInIdToken": claims_in_id_token,
            "signingKey": str(self._root / "signing.key")}

    def __enter__(self) -> "OidcProvider":
        self.rotate_key()
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()
        self._directory.cleanup()

    def _save(self) -> Path:
        draft = self._root / "draft.json"
        draft.write_text(json.dumps(self._settings))
        return draft.replace(self._root / "settings.json")

    def set_user(self, name: str, *groups: str, **claims: object) -> None:
        """Adds or replaces a user, whose email address is NAME@example.org. Applies at once."""
        self._settings["users"][name] = {"email": f"{name}@example.org", "email_verified": True,
                                         "preferred_username": name, "groups": groups, **claims}
        self._save()

    def start(self) -> None:
        log = self._root / "log"
        with log.open("wb") as output:
            process = subprocess.Popen(["node", Path(__file__).with_name("oidc_provider.mjs"), self._save()],
                                       stdout=output, stderr=output)
        self._process = process
        wait_for(lambda: "listening" in log.read_text() or process.poll() is not None, 30, "the provider listens")
        assert process.poll() is None, log.read_text()

    def stop(self) -> None:
        if self._process:
            self._process.kill()
            self._process.wait()

    def rotate_key(self, algorithm: str = "RS256") -> None:
        """Restarts with a new signing key, and without the old one."""
        self.stop()
        openssl("genpkey", "-out", self._settings["signingKey"], "-algorithm", *KEY_OPTIONS[algorithm])
        self._settings["algorithm"] = algorithm
        self.start()


def sign_in(url: str, user: str, ca_file: str | None = None) -> str:
    """Follows `url` to the sign-in page as a new browser would, signs in, and returns the last page."""
    browser = urllib.request.build_opener(
        urllib.request.ProxyHandler({}), urllib.request.HTTPCookieProcessor(),
        urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=ca_file)))
    with browser.open(url, timeout=60) as form:
        action = form.url
    with browser.open(action, urllib.parse.urlencode({"login": user}).encode(), timeout=60) as page:
        return page.read().decode()
