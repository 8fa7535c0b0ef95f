# SPDX-License-Identifier: GPL-3.0-or-later
"""image.pull for the native runtime, from registries on loopback: credentials, mirrors, signatures, interruptions
and collection."""
import base64
import json
import os
import random
import subprocess
import tempfile
from pathlib import Path

from image_nodes import ImageNode, MockRegistry, Refused, is_running, small_image
from local_cluster import call
from qdtest import Case, main, proves, wait_for
from sample_images import HTPASSWD, PASSWORD, Entry, Registry, foreign, from_layers, save, tar

LARGE = from_layers("large", [tar([Entry("noise", random.Random(1).randbytes(1 << 20))])])


class ImagePull(Case):
    @classmethod
    def setUpClass(cls):
        cls.node = ImageNode("one", "127.0.0.31")
        cls.addClassCleanup(cls.node.stop)
        cls.node.found()
        cls.registry = cls.enterClassContext(Registry())
        cls.web = small_image("shop/web:1")
        cls.name = cls.registry.push(cls.web)

    def setUp(self):
        super().setUp()
        self.mock = MockRegistry()
        self.addCleanup(self.mock.close)
        self.large = f"{self.mock.host}/large:1"
        self.layer = self.mock.put("1", LARGE)["layers"][0]
        self.node.configure(insecure=[self.registry.host, self.mock.host])

    def tearDown(self):
        self.node.remove_all()

    def refuses(self, name, cause):
        with self.assertRaisesRegex(Refused, cause) as caught:
            self.node.pull(name)
        self.assertEqual(self.node.ready(), {})
        self.node.await_empty_store()
        return caught.exception.code

    def await_download(self, total=0):
        """The row of the stalled download."""
        def row():
            found = self.node.rows().get(self.large)
            return found if found and found["doneBytes"] > 100_000 and found["totalBytes"] >= total else None
        return wait_for(row, 20, "half of the download")

    @proves()
    def test_a_pull_follows_the_tag_and_downloads_only_what_changed(self):
        name = self.registry.push(small_image("moving", "old"))
        self.assertEqual(self.node.pull(name)[-1]["names"], [name])
        self.assertNotIn("Downloading", [line["message"] for line in self.node.pull(name)])
        newer = small_image("moving", "new")
        self.registry.push(newer)
        self.node.pull(name)
        self.assertEqual(self.node.ready(), {name: newer.digest})
        self.assertEqual((self.node.root(newer) / "etc/text").read_text(), "new")
        wait_for(lambda: len(self.node.files()) == 2, 20, "only the new root and its layer")

    @proves()
    def test_failures_name_their_cause(self):
        self.assertEqual(self.refuses(f"{self.registry.host}/absent", "Cannot pull .*manifest unknown"), "not_found")
        row = self.node.rows()[f"{self.registry.host}/absent:latest"]
        self.assertEqual((row["state"].lower(), "manifest unknown" in row["message"]), ("failed", True))
        self.refuses("127.0.0.1:1/web", "connection refused")
        self.refuses("--help", "Invalid image name")
        self.mock.cut = True
        self.refuses(self.large, "unexpected EOF")
        with self.assertRaisesRegex(Refused, "Unknown runtime"):
            self.node.pull(self.name, runtime="rkt")

    @proves()
    def test_plain_http_needs_the_registry_to_be_named_as_insecure(self):
        self.node.configure(insecure=[self.mock.host])
        self.refuses(self.name, "HTTP response to HTTPS client")

    @proves("C100")
    def test_a_mirror_is_used_before_the_origin(self):
        self.node.configure(more=f'[[registry]]\nlocation = "{self.mock.host}"\ninsecure = true\n'
                                 f'[[registry.mirror]]\nlocation = "{self.registry.host}"\ninsecure = true\n')
        self.node.pull(f"{self.mock.host}/shop/web:1")
        self.assertEqual(self.node.ready(), {f"{self.mock.host}/shop/web:1": self.web.digest})
        self.assertEqual(self.mock.requests, [])

    @proves()
    def test_a_manifest_list_gives_the_image_for_this_machine(self):
        described = self.mock.put_manifest("own", self.mock.put("own", self.web))
        platform = {"os": "linux", "architecture": json.loads(self.web.config)["architecture"]}
        other = {**described, "digest": "sha256:" + "0" * 64, "platform": {**platform, "os": "windows"}}
        index = {"schemaVersion": 2, "mediaType": "application/vnd.oci.image.index.v1+json"}
        self.mock.put_manifest("none", {**index, "manifests": [other]})
        self.mock.put_manifest("both", {**index, "manifests": [other, {**described, "platform": platform}]})
        self.refuses(f"{self.mock.host}/a:none", "no image for linux/")
        names = [f"{self.mock.host}/a:both", f"{self.mock.host}/a@{described['digest']}"]
        for name in names:
            self.node.pull(name)
        self.assertEqual(self.node.ready(), dict.fromkeys(names, self.web.digest))

    @proves()
    def test_an_image_of_another_architecture_is_stored_with_a_warning(self):
        image, name = foreign(small_image("imported:1")), f"{self.mock.host}/a:foreign"
        self.mock.put("foreign", image)
        for each, last in ((name, self.node.pull(name)[-1]), ("imported:1", self.node.import_images(image))):
            cause = f"The image {each} is for linux/s390x, but this node is linux/"
            self.assertEqual([cause in warning for warning in last["warnings"]], [True])
            self.assertEqual(self.node.ready()[each], image.digest)

    @proves()
    def test_a_schema_1_manifest_is_converted(self):
        directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        subprocess.run(["skopeo", "copy", "--quiet", "--format=v2s1", "--dest-compress",
                        f"docker-archive:{save(directory / 'web.tar', self.web)}", f"dir:{directory}/old"], check=True,
                       env={**os.environ, "_CONTAINERS_ROOTLESS_UID": "1", "XDG_DATA_HOME": str(directory)})
        self.mock.objects.update({f"sha256:{path.name}": path.read_bytes() for path in directory.glob("old/*")})
        self.mock.objects["old"] = (directory / "old/manifest.json").read_bytes()
        self.node.pull(f"{self.mock.host}/web:old")
        self.assertEqual([path.read_text() for path in self.node.store.glob("roots/*/rootfs/etc/text")], ["hello"])

    @proves()
    def test_content_that_does_not_match_its_digest_or_size_is_refused(self):
        manifest = self.mock.put("2", self.web)
        digest = self.mock.put_manifest("2", manifest)["digest"]
        for key in (digest, manifest["config"]["digest"], manifest["layers"][0]["digest"]):
            original = self.mock.objects[key]
            self.mock.objects[key] = original + b" "
            self.refuses(f"{self.mock.host}/a@{digest}", "does not match|did not match")
            self.mock.objects[key] = original
        for size, cause in ((5, "size"), (20 << 30, "larger than 16.0 GiB")):
            self.mock.put_manifest("2", {**manifest, "layers": [{**manifest["layers"][0], "size": size}]})
            self.refuses(f"{self.mock.host}/a:2", cause)

    @proves()
    def test_concurrent_pulls_share_one_download_and_report_progress(self):
        self.mock.gate.clear()
        with self.node.stream("image.pull", name=self.large) as first:
            with self.node.stream("image.pull", name=self.large), \
                    self.node.stream("image.pull", name=self.large) as third:
                row = self.await_download(total=1)
                self.assertEqual(row["state"].lower(), "pulling")
                self.assertLess(row["doneBytes"], row["totalBytes"])
                self.mock.gate.set()
                self.assertEqual(third.finish()[-1]["names"], [self.large])
            self.assertTrue(any(0 < line["doneBytes"] < line["totalBytes"] for line in first.finish()))
        self.assertEqual(self.mock.requests.count(self.layer["digest"]), 1)

    @proves()
    def test_a_cancelled_pull_and_a_killed_agent_leave_nothing(self):
        self.mock.gate.clear()
        for kill in (False, True):
            with self.node.stream("image.pull", name=self.large):
                self.await_download()
                [skopeo] = self.node.children("skopeo")
                if kill:
                    self.node.kill()
            wait_for(lambda pid=skopeo: not is_running(pid), 20, "the end of skopeo")
            if kill:
                self.assertNotEqual(self.node.files(), [])
                self.node.start().await_health()
            self.node.await_empty_store()
            self.assertNotIn(self.large, self.node.rows())
        self.mock.gate.set()
        self.node.pull(self.large)
        self.assertEqual(self.node.ready(), {self.large: LARGE.digest})

    @proves()
    def test_credentials_work_and_cannot_be_read_back(self):
        private = self.enterContext(Registry(htpasswd=HTPASSWD))
        name = private.push(self.web, options=["--dest-creds", f"deploy:{PASSWORD}"])
        self.node.configure(insecure=[private.host, self.mock.host])
        self.assertEqual(self.refuses(name, "authentication required"), "denied")
        with self.assertRaisesRegex(Refused, "admin"):
            self.node.call("image.login", self.node.pair("operator"), name=private.host, username="a", password="b")
        self.node.call("image.login", name=private.host, username="deploy", password=PASSWORD)
        self.node.pull(name)

        encoded = base64.b64encode(f"deploy:{PASSWORD}".encode()).decode()
        self.mock.gate.clear()
        with self.node.stream("image.pull", name=self.large):
            self.await_download()
            [skopeo] = self.node.children("skopeo")
            seen = [Path(f"/proc/{skopeo}/{file}").read_text() for file in ("cmdline", "environ")]
        wait_for(lambda: "image.login" in str(self.node.audit()), 20, "the audit record")
        seen += [self.node.log(), self.node.audit(), self.node.call("store.history", key="/", recursive=True),
                 call(self.node.endpoint(), "GET", "/v2/keys/_qd/_secrets/registries")]
        seen += [self.node.call(method, key="/_qd", recursive=True) for method in ("store.get", "store.history")]
        self.assertEqual([text for text in map(str, seen) if PASSWORD in text or encoded in text], [])
        for key in ("/_qd/_secrets/registries", "/_qd//_secrets/", "/_qd/x/../_secrets"):
            with self.assertRaisesRegex(Refused, "Only agents"):
                self.node.call("store.get", key=key, recursive=True)

        self.node.remove_all()
        self.node.call("image.login", name=private.host)
        self.refuses(name, "authentication required")
        auth_file = Path(self.node.environment["XDG_RUNTIME_DIR"], "containers/auth.json")
        auth_file.parent.mkdir(parents=True)
        auth_file.write_text(json.dumps({"auths": {private.host: {"auth": encoded}}}))
        self.node.pull(name)
        self.node.call("image.login", name=self.registry.host, username="other", password="registry")
        self.node.pull(name)
        self.node.call("image.login", name=self.registry.host)

    @proves("APP18")
    def test_the_signature_policy_is_enforced(self):
        home = Path(self.node.environment["HOME"])
        (home / "gnupg").mkdir(mode=0o700)
        env = {"HOME": str(home), "GNUPGHOME": str(home / "gnupg")}

        def run(*words):
            return subprocess.run(words, env={**os.environ, **env}, check=True, capture_output=True).stdout
        self.addCleanup(run, "gpgconf", "--kill", "gpg-agent")
        for owner in ("trusted", "stranger"):
            run("gpg", "--batch", "--passphrase", "", "--quick-generate-key", f"{owner}@example.org", "ed25519")
        (home / "trusted.gpg").write_bytes(run("gpg", "--export", "trusted@example.org"))
        (self.node.settings / "registries.d").mkdir()
        (self.node.settings / "registries.d/test.yaml").write_text(
            f"default-docker:\n  sigstore: file://{home}/signatures\n")
        signed, foreign = (self.registry.push(self.web, owner, ["--sign-by", f"{owner}@example.org"], env)
                           for owner in ("trusted", "stranger"))
        rule = {"type": "signedBy", "keyType": "GPGKeys", "keyPath": str(home / "trusted.gpg")}
        self.node.configure([self.registry.host], policy={
            "default": [{"type": "reject"}], "transports": {"docker": {self.registry.host: [rule]}}})
        self.assertEqual(self.refuses(self.name, "signature was required"), "denied")
        self.refuses(foreign, "(?i)invalid GPG signature")
        with self.assertRaisesRegex(Refused, "rejected by policy"):
            self.node.import_images(self.web)
        self.node.pull(signed)
        with self.assertRaisesRegex(Refused, "signature was required"):  # the same image under an unsigned name
            self.node.pull(self.name)
        self.assertEqual(self.node.ready(), {signed: self.web.digest})

    @proves()
    def test_collection_takes_only_unused_pulled_images(self):
        imported = small_image("imported", "stays")
        self.node.import_images(imported)
        self.node.pull(self.name)
        self.node.pull(self.large)
        self.node.stop(keep=True)
        path = self.node.store / "node.json"
        record = json.loads(path.read_text())
        record["pulled"][1]["usedSeconds"] -= 15 * 86400
        path.write_text(json.dumps(record))
        self.node.start().await_health()
        wait_for(lambda: not self.node.root(LARGE).exists(), 20, "the collection of the old image")
        self.assertEqual(self.node.ready(), {"imported:latest": imported.digest, self.name: self.web.digest})
        self.assertEqual([row["name"] for row in self.node.call("image.prune")["items"]], [self.name])
        wait_for(lambda: not self.node.root(self.web).exists(), 20, "the deletion of the pruned image")
        self.assertEqual(self.node.ready(), {"imported:latest": imported.digest})
        self.assertTrue(self.node.root(imported).exists())
        with self.assertRaisesRegex(Refused, "No such image"):
            self.node.call("image.remove", name=self.name)


if __name__ == "__main__":
    main()
