# SPDX-License-Identifier: GPL-3.0-or-later
"""rkt, actool and docker2aci on a node, with the real runc, gpgv, skopeo and CNI plugins."""
import base64
import gzip
import hashlib
import json
import lzma
import os
import pty
import re
import select
import subprocess
import tarfile
import time

import sample_images
from qdtest import main, program, proves, wait_for
from rkt_case import SIGNER, RktCase, aci, link, manifest, pairs
from sample_images import Entry, tar

IDLE = "trap 'echo bye; exit 0' TERM; echo up; sleep 9999 & wait"
UNKNOWN = "openpgp: signature made by unknown entity"
TAMPERED = "openpgp: invalid signature: hash tag doesn't match"
INSECURE = "--insecure-skip-verify"
HTPASSWD = "linfan:$2b$04$X5YH58D32ey8eGqgkwvpLeB/o8D05kue9gWtW4puyp6rBWf7.FywO\n"  # the password is "secret"
WEB = {"ports": [{"name": "http", "protocol": "tcp", "port": 80}]}


def discovery_page(prefix, template):
    return (f'<html><meta name="ac-discovery" content="{prefix} {template}">\n'
            f'<meta content="{prefix} https://example.test/keys.gpg" name="ac-discovery-pubkeys">').encode()


def files_below(directory):
    return {str(path.relative_to(directory)): path.read_text() for path in directory.rglob("*") if path.is_file()}


class Rkt(RktCase):
    @proves("C108", "C111", "C113", "C114", "C129", "C141", "C142", "C171", "C185", "C187", "C188", "C189", "C120",
            "M6", "M7", "M8", "M14")
    def test_only_trusted_signatures_are_accepted(self):
        data = aci(manifest("signing.test/hello", "echo Hello AppC", dependencies=[{"imageName": "example.test/base"}]))
        key = self.make_key("root", "Root <root@signing.test>")
        before = self.rkt("image", "list", "--fields=id").stdout
        (self.work / "hello.aci").write_bytes(data)
        self.refuses(f"error opening signature file: open {self.work}/hello.aci.asc: no such file or directory",
                     "fetch", "hello.aci")
        self.refuses(UNKNOWN, "run", self.signed("hello.aci", data, key))
        self.refuses('is not trusted for "signing.test/hello"', "fetch", self.signed("other-prefix.aci", data))
        self.assertEqual(self.rkt("image", "list", "--fields=id").stdout, before)

        image = self.rkt(INSECURE, "fetch", "hello.aci").stdout.strip()
        self.refuses("has no verified signature", "run", image)
        self.assertEqual(self.await_row("image", "signing.test/hello:1.0")["signer"], "")
        self.assertIn("Not trusting", self.rkt("trust", "--root", "root.gpg", text="y\nno\n").stdout)
        self.refuses(UNKNOWN, "fetch", "hello.aci")
        self.assertIn(f'Added root key at "/etc/rkt/trustedkeys/root.d/{key}"',
                      self.rkt("trust", "--root", "root.gpg", text="yes\n").stdout)
        ran = self.rkt("run", "--net=none", "hello.aci")
        self.assertIn("rkt: signature verified:\n  Root <root@signing.test>\n", ran.stderr)
        self.assertEqual(ran.stdout, "Hello AppC\n")

        for changed in (data.replace(b"Hello", b"Hallo"), data + b"\0", gzip.compress(data)):
            (self.work / "changed.aci").write_bytes(changed)
            self.refuses(TAMPERED, "fetch", "changed.aci", "--signature", "hello.aci.asc")
        (self.work / "changed.aci").write_bytes(data)
        self.assertEqual(self.rkt("fetch", "changed.aci", "--signature", "hello.aci.asc").stdout.strip(), image)
        self.refuses("no valid signatures", "fetch", self.signed("text.aci", data, key, ["--textmode"]))
        (self.work / "text.aci.asc").write_bytes(b"")
        self.refuses("no valid signatures", "fetch", "text.aci")
        (self.root / f"etc/rkt/trustedkeys/root.d/{key}").unlink()
        self.refuses("is not trusted for", "run", image)

    @proves("C109", "C110", "C112", "C115", "C130", "C166", "C169", "C170", "C178", "C179", "C191", "C200", "C201",
            "C202", "C203", "C204", "C205", "C206", "M10", "M15", "M19")
    def test_discovery(self):
        config = f"--local-config={self.work}/discovery"
        data = aci(manifest("example.test/a/meta", version="v2"))
        digest = hashlib.sha512(data).hexdigest()
        self.pages["/keys.gpg"] = (self.work / "publisher.gpg").read_bytes()
        self.pages["/a?ac-discovery=1"] = discovery_page("example.test/a",
                                                         "https://example.test/{os}/{name}-{version}.{ext}")
        self.publish("/linux/example.test/a/meta-v2.aci", data)
        self.refuses(UNKNOWN, config, "fetch", "example.test/a/meta:v2")
        self.assertRegex(self.requests[0][0], r"^/a/meta-v2-linux-\w+\.aci$")
        simple = self.requests[0][0]
        self.assertEqual([path for path, _ in self.requests[1:3]], ["/a/meta?ac-discovery=1", "/a?ac-discovery=1"])
        trusted = self.rkt(config, "trust", "--prefix", "example.test/a", text="yes\n").stdout
        self.assertIn(self.key.upper(), trusted.replace(" ", ""))
        stored = self.work / "discovery/trustedkeys/prefix.d/example.test/a" / self.key
        self.assertIn(SIGNER, self.gpg("--show-keys", stored).decode())
        self.pages[simple] = b"<html>Not an image</html>"
        self.assertEqual(self.rkt(config, "fetch", "example.test/a/meta:v2").stdout, f"sha512-{digest[:32]}\n")
        self.assertEqual((self.root / f"var/lib/rkt/cas/blob/sha512/{digest[:2]}/sha512-{digest[:64]}").read_bytes(),
                         data)

        self.requests.clear()
        self.rkt("fetch", "example.test/a/meta:v2")
        self.refuses("cannot find aci", "fetch", "--store-only", "example.test/a/meta:v3")
        self.refuses("only supports http, https, docker or file URLs", "fetch", "centos:latest")
        self.refuses("only supports http, https, docker or file URLs", "fetch", "ftp://example.test/a.aci")
        self.assertEqual(self.requests, [])
        self.publish(simple, data)
        self.rkt("fetch", "--no-store", "example.test/a/meta:v2")
        self.assertEqual([path for path, _ in self.requests], [simple, simple + ".asc"])
        self.rkt(f"--local-config={self.work}/automatic", "--trust-keys-from-https", "fetch", "example.test/a/meta:v2")

        self.publish("/linux/example.test/a/other-v2.aci", data)
        self.refuses('"example.test/a/other" expected but "example.test/a/meta" found', "fetch",
                     "example.test/a/other:v2")
        self.rkt("fetch", "--insecure-options=name", "example.test/a/other:v2")
        self.publish("/linux/example.test/a/meta-v3.aci", data)
        self.refuses('"v3" expected but "v2" found', "fetch", "example.test/a/meta:v3")
        self.pages["/b?ac-discovery=1"] = discovery_page("other.test", "https://example.test/{name}.{ext}")
        self.refuses("discovery failed", "fetch", "example.test/b")
        url = "https://example.test/linux/example.test/a/meta-latest.aci"
        self.assertEqual(self.node("actool", "discover", "example.test/a/meta").stdout,
                         f"ACI: {url}, ASC: {url}.asc\nKeys: https://example.test/keys.gpg\n")
        self.assertIn("error fetching docker://ubuntu",
                      self.node("actool", "discover", "docker://ubuntu", status=1).stderr)

        self.publish("/full.aci", data)
        for site in ("http://127.0.0.1:8000", "https://example.test"):
            self.assertIn(SIGNER, self.rkt("fetch", site + "/full.aci").stderr)
        del self.pages["/full.aci.asc"]
        self.refuses("bad HTTP status code: 404", "fetch", "--no-store", "http://127.0.0.1:8000/full.aci")

    @proves("C134", "C135", "C136", "C137", "C138", "C139", "C140", "C197", "C198", "C199")
    def test_dependencies_and_image_commands(self):
        def depends(*names):
            return [{"imageName": "example.test/" + name} for name in names]
        self.signed("d.aci", aci(manifest("example.test/d"), {"etc/d": "d"}, [link("lib", "/etc")]))
        self.signed("a.aci", aci(manifest("example.test/a", dependencies=depends("d")), {"etc/x": "a", "etc/y": "a"}))
        top = manifest("example.test/c", dependencies=depends("a", "b"), annotations=pairs(authors="Lin"),
                       pathWhitelist=["/etc/x", "/etc/y", "/etc/d", "/lib/z"])
        self.signed("c.aci", aci(top, {"etc/y": "c", "lib/z": "c", "hidden": "c"}))
        self.rkt("fetch", "d.aci", "a.aci")
        self.refuses("dependency example.test/b of example.test/c:1.0", "fetch", "c.aci")
        self.pages["/b?ac-discovery=1"] = discovery_page("example.test/b", "https://example.test/b.{ext}")
        self.addCleanup(self.pages.pop, "/b?ac-discovery=1")
        self.publish("/b.aci", aci(manifest("example.test/b"), {"etc/x": "b", "etc/y": "b"}))
        image = self.rkt("fetch", "c.aci").stdout.strip()

        self.rkt("image", "render", "--rootfs-only", "example.test/c", "rendered")
        self.assertEqual(files_below(self.work / "rendered"), {"etc/x": "b", "etc/y": "c", "etc/d": "d", "lib/z": "c"})
        self.refuses("output directory exists", "image", "extract", image, "rendered")
        self.rkt("image", "extract", "--overwrite", image, "rendered")
        self.assertCountEqual(files_below(self.work / "rendered"),
                              ["manifest", "rootfs/etc/y", "rootfs/lib/z", "rootfs/hidden"])
        compact, pretty = (self.rkt("image", "cat-manifest", *more, image).stdout for more in ([], ["--pretty-print"]))
        self.assertEqual((compact.count("\n"), json.loads(compact)), (1, json.loads(pretty)))
        self.rkt("image", "export", "example.test/c:1.0", "exported.aci")
        self.assertEqual((self.work / "exported.aci").read_bytes(), (self.work / "c.aci").read_bytes())
        listing = self.rkt("image", "list").stdout
        self.assertRegex(listing, r"^ID\s+NAME\s+IMPORT TIME\s+LATEST\n")
        self.assertRegex(listing, image[:19] + r"\s+example.test/c:1.0\s+(now|.* ago)\s+false")
        self.assertEqual(re.findall(r"\timage (\S+)", self.rkt("help").stdout),
                         ["cat-manifest", "export", "extract", "gc", "list", "render", "rm"])
        row = self.await_row("image", "example.test/c:1.0", lambda row: not row["message"])
        self.assertEqual((row["runtime"], row["signer"], row["annotations"]), ("rkt", SIGNER, ["authors: Lin"]))
        self.assertEqual(row["dependencies"], ["example.test/b:1.0", "example.test/a:1.0", "  example.test/d:1.0"])
        self.assertRegex(self.cluster.ctl("image", "list").stdout, r"example.test/c:1.0 .* " + re.escape(SIGNER))
        for name in ("c", "b"):
            self.cluster.ctl("image", "rm", "--runtime", "rkt", f"example.test/{name}:1.0")
        self.assertNotIn("example.test/c:", self.rkt("image", "list").stdout)

    @proves("C168", "C175", "C176", "C177", "C180", "C190", "M18")
    def test_actool_and_unsafe_archives(self):
        layout = self.work / "layout"
        (layout / "rootfs/bin").mkdir(parents=True)
        (layout / "rootfs/bin/hello").write_text("hello")
        os.link(layout / "rootfs/bin/hello", layout / "rootfs/bin/hallö")
        (layout / "manifest").write_bytes(b"\xef\xbb\xbf" + json.dumps(manifest("my-app", ""),
                                                                       indent="\t").encode().replace(b"\n", b"\r\n"))
        self.node("actool", "build", "layout", "built.aci")
        with tarfile.open(self.work / "built.aci", "r:gz") as built:
            self.assertCountEqual(built.getnames(),
                                  ["manifest", "rootfs", "rootfs/bin", "rootfs/bin/hello", "rootfs/bin/hallö"])
            self.assertEqual([built.extractfile("rootfs/bin/" + name).read() for name in ("hello", "hallö")],
                             [b"hello"] * 2)
        self.assertEqual(self.node("actool", "validate", "built.aci", "layout", "layout/manifest").stderr, "")
        self.assertEqual(self.node("actool", "-debug", "validate", "built.aci").stderr,
                         "built.aci: valid app container image\n")
        self.assertEqual(self.node("actool", "version").stdout, "actool version 0.7.1\n")

        good = manifest("bad")
        outside = self.work / "outside"
        outside.mkdir()
        for message, data in {
            "invalid ACI": b"text",
            "unrecognized file path": aci(good, entries=[Entry("extra")]),
            "name must be": aci({**good, "name": None}),
            "acVersion must be": aci({**good, "acVersion": None}),
            "acKind must be": aci({**good, "acKind": None}),
            "duplicate file entry": aci(good, {"a": "", "./a": ""}),
            'contains ".."': aci(good, {"../../a": ""}),
            "is below a file": aci(good, entries=[link("a", str(outside)), Entry("rootfs/a/b")]),
            "has no target": aci(good, entries=[link("a", str(layout / "manifest"), tarfile.LNKTYPE)]),
        }.items():
            (self.work / "bad.aci").write_bytes(data)
            self.refuses(message, INSECURE, "fetch", "bad.aci")
        self.node("actool", "validate", "bad.aci", status=1)
        (self.work / "odd.aci").write_bytes(lzma.compress(aci(manifest("odd", colour="red"), entries=[
            Entry("rootfs/null", kind=tarfile.CHRTYPE)])))
        self.refuses('ignoring the unknown manifest field "colour"', INSECURE, "fetch", "odd.aci", status=0)
        self.refuses("not unpacking 1 device node", "image", "extract", "odd", "odd", status=0)
        self.assertEqual(os.listdir(outside) + os.listdir(self.work / "odd/rootfs"), [])

    @proves("C118", "C119", "C121", "C122", "C124", "C125", "C128", "C192", "C193", "C194", "C195", "M11")
    def test_the_manifest_and_flags_apply(self):
        script = """echo $(id -u) $(id -G) $PWD $AC_APP_NAME $A $B $C $0
            cat /data/order; touch /fixed/x || echo read-only
            cd /sys/fs/cgroup; echo $(cat memory.max cpu.max memory/memory.limit_in_bytes cpu/cpu.cfs_q* cpu/cpu.cfs_p*)
            exit 7"""
        image = self.rkt("fetch", self.app("full", script, {"etc/passwd": "app:x:500:1::/:/bin/sh\n"}, app={
            "user": "app", "group": "600", "supplementaryGIDs": [7], "workingDirectory": "/etc",
            "environment": pairs(B="image", C="image"),
            "eventHandlers": [{"name": "pre-start", "exec": ["/bin/sh", "-c", "echo before > /data/order"]},
                              {"name": "post-stop", "exec": ["/bin/echo", "after"]}],
            "isolators": [{"name": "resource/cpu", "value": {"request": "250m", "limit": "500m"}},
                          {"name": "resource/memory", "value": {"request": "64Mi", "limit": "2Gi"}},
                          {"name": "resource/block-iops", "value": {"limit": "5"}}],
            "mountPoints": [{"name": "data", "path": "/data"}, {"name": "fixed", "path": "/fixed", "readOnly": True}],
        })).stdout
        unsupplied = self.app("unsupplied", "ls /data; touch /data/new; ls /data", {"data/old": ""},
                              app={"mountPoints": [{"name": "data", "path": "/data"}]})
        ran = self.rkt("run", "--net=none", self.rkt("fetch", unsupplied).stdout[:15])
        self.assertEqual(ran.stdout, "new\n")
        self.assertIn('no volume specified for mount point "data" of app "unsupplied"', ran.stderr)
        self.refuses('no volume named "other"', "run", "--mount=volume=other,target=/data", image[:15])
        self.refuses("image ID too short", "run", image[:8])
        (self.work / "data").mkdir()
        (self.work / "data").chmod(0o777)
        ran = self.node("env", "A=caller", "B=caller", "rkt", "--debug", "run", "--net=none", "--inherit-env",
                        "--set-env=C=flag",
                        f"--volume=data,kind=host,source={self.work}/data", "--volume", "fixed,kind=empty,mode=0777",
                        "example.test/full:1.0", "--", "argument", status=7)
        self.assertEqual(ran.stdout.splitlines(), [
            "500 600 7 /etc full caller image flag argument", "before", "read-only", f"{2 << 30} 50000 100000",
            "after"])
        self.assertEqual((self.work / "data/order").read_text(), "before\n")
        self.assertIn("ignoring the unsupported isolator resource/block-iops", ran.stderr)
        self.assertRegex(ran.stderr, "(?s)Preparing stage1.*Loading image.*Writing pod manifest.*Pivoting.*Execing")
        self.refuses('stage1 "stage1-kvm.aci" is not supported', "run", "--stage1-image=stage1-kvm.aci", "full.aci")
        self.refuses("--private-users is not supported", "run", "--private-users", "full.aci")
        self.refuses('network "flannel" is not supported', "run", "--net=flannel", "full.aci")
        self.refuses("unknown flag: --detach", "run", "--detach", "full.aci", status=2)

    @proves("C103", "C126", "C131", "C132", "C133", "C162", "C172", "C173")
    def test_a_unit_runs_a_pod_of_two_apps(self):
        self.rkt("fetch",
                 self.app("web", "hostname > /www/index.html; httpd -p 80 -h /www; " + IDLE, {"www/x": ""}, app=WEB),
                 self.app("side", IDLE))
        self.refuses('port "nosuch" is declared by no app', "run", "--port=nosuch:1", "example.test/web")
        (self.root / "etc/systemd/system/pod.service").write_text(
            "[Service]\nKillMode=mixed\nDelegate=yes\nExecStart=/usr/bin/rkt run --uuid-file-save=/run/pod.uuid "
            "--port=http:8080 example.test/web example.test/side\n")
        self.node("sh", "-c", "systemctl daemon-reload; systemctl start pod")
        self.addCleanup(self.node, "systemctl", "stop", "pod")
        wait_for(lambda: self.node("journalctl", "-u", "pod", "-o", "cat").stdout.count("up\n") == 2, 30,
                 "both apps log")
        uuid = (self.root / "run/pod.uuid").read_text()
        row = self.await_row("container", f"side-{uuid[:8]}", lambda row: row["state"] == "Running")
        self.assertEqual((row["runtime"], row["unit"], row["ports"]), ("rkt", "pod.service", ["0.0.0.0:8080->80/tcp"]))
        self.assertIn("/pod.service/", (self.root / f"proc/{row['pid']}/cgroup").read_text())
        self.assertEqual(self.fetch_url("http://127.0.0.1:8080"), f"rkt-{uuid}\n")
        listing = self.rkt("list").stdout
        self.assertRegex(listing, r"^UUID\s+APP\s+IMAGE NAME\s+STATE\s+NETWORKS\n")
        self.assertRegex(listing, rf"{uuid[:8]}\s+web\s+example.test/web:1.0\s+running\s+"
                                  rf"default:ip4={row['address']}\n\s+side\s")

        self.refuses("specify app using", "enter", uuid, "ls")

        def in_side(script, status=0):
            return self.rkt("enter", "--app=side", uuid[:8], "sh", "-c", script, status=status).stdout
        self.assertEqual(in_side("wget -qO- 127.0.0.1"), f"rkt-{uuid}\n")
        # httpd forks for each request, and the child can outlive its answer.
        wait_for(lambda: in_side("cat /proc/*/comm; true").split().count("httpd") == 1, 30, "the other app's one httpd")
        self.assertEqual(in_side("grep -E '^(CapEff|Seccomp):' /proc/self/status; ls /www /proc/1/root/ || exit 3", 3),
                         "CapEff:\t00000000a80425fb\nSeccomp:\t2\n")
        self.assertEqual(self.cluster.ctl("container", "exec", row["name"], "hostname").stdout, f"rkt-{uuid}\n")
        self.refuses("is currently running", "rm", uuid)

        self.node("systemctl", "stop", "pod")
        self.assertRegex(self.rkt("status", uuid).stdout,
                         r"^state=exited\npid=\d+\nexited=true\napp-web=0\napp-side=0\n$")
        self.assertEqual(self.node("systemctl", "show", "--value", "-p", "Result", "pod").stdout, "success\n")
        self.assertEqual(self.node("sh", "-c", "pgrep 'rkt|httpd'; iptables -t nat -S | grep 8080", status=1).stdout,
                         "")
        self.await_row("container", row["name"], lambda row: row["state"] == "Exited")
        self.assertEqual(self.cluster.ctl("container", "logs", row["name"]).stdout, "up\nbye\n")
        self.cluster.ctl("container", "rm", row["name"])
        self.assertNotIn(uuid, self.pods("run"))

    @proves("C147", "C148", "C149", "C150", "C151", "C152", "C153", "C154", "C155", "C156", "C157", "C158", "C159",
            "C160", "M12", "M13", "M21")
    def test_life_cycle(self):
        image = self.rkt("fetch", self.app("once", "echo ran")).stdout.strip()
        self.refuses("unknown flag: --interactive", "prepare", "--interactive", image, status=2)
        uuid = self.rkt("prepare", image).stdout.strip()
        self.assertCountEqual(self.pods(""), ["embryo", "exited-garbage", "garbage", "prepare", "prepared", "run"])
        self.assertEqual((self.pods("embryo"), self.pods("prepared")), ([], [uuid]))
        self.node("pgrep", "rkt", status=1)
        self.assertEqual(self.rkt("run-prepared", "--net=host", uuid).stdout, "ran\n")
        self.assertIn(uuid, self.pods("run"))
        self.refuses("is not prepared", "run-prepared", uuid)
        self.refuses("is referenced by some containers, cannot remove.\nrkt: 1 image(s) cannot be removed", "image",
                     "rm", image)
        self.rkt("prepare", "missing.aci", status=1)
        self.assertIn("aborted prepare", self.rkt("list").stdout)
        self.rkt("gc")
        self.assertEqual(self.pods("prepare") + self.pods("garbage") + self.pods("run"), [])
        self.assertIn("still within grace period (30m0s)", self.rkt("gc").stderr)
        self.assertIn("state=exited\n", self.rkt("status", uuid).stdout)
        os.utime(self.root / "var/lib/rkt/pods/exited-garbage" / uuid, (0, time.time() - 1801))
        self.rkt("gc")
        self.refuses("no matches found", "status", uuid)
        self.assertEqual(self.rkt("run", "--net=none", "--no-overlay", image).stdout, "ran\n")
        self.rkt("gc", "--grace-period", "0s")
        self.assertEqual(self.rkt("list", "--no-legend").stdout, "")
        self.refuses("wrong key prefix", "image", "rm", "example.test/once")
        self.rkt("image", "rm", image)
        self.assertIn("rkt: removed treestore", self.rkt("image", "gc").stdout)

    @proves("C116", "C117")
    def test_metadata_service(self):
        self.app("meta", """get() { url=$1; shift; wget -qO- --header 'Metadata-Flavor: AppContainer' "$@" $url; echo; }
            base=$AC_METADATA_URL/acMetadata/v1
            for path in pod/uuid apps/meta/annotations/authors apps/meta/image/id pod/manifest; do get $base/$path; done
            get $base/pod/hmac/sign --post-data content=text; echo $base""", annotations=pairs(authors="Lin"))
        self.refuses("the metadata service is not running", "run", "--net=host", "--mds-register", "meta.aci")
        self.node("systemctl", "start", "rkt-metadata")
        self.addCleanup(self.node, "systemctl", "stop", "rkt-metadata")
        uuid, authors, image, pod, signature, ended = self.rkt("run", "--mds-register", "meta.aci").stdout.splitlines()
        self.assertEqual((authors, json.loads(pod)["apps"][0]["image"]["id"]), ("Lin", image))
        self.assertIn(uuid, self.pods("run"))

        _, other = self.background("--net=host", "--mds-register", self.app("idle", IDLE))
        base = self.rkt("enter", other, "sh", "-c", "echo $AC_METADATA_URL").stdout.strip() + "/acMetadata/v1"

        def status(url, *more, flavor="AppContainer"):
            return self.node("curl", "-so", "/dev/null", "-w", "%{http_code}", "-H", f"Metadata-Flavor: {flavor}",
                             *more, url).stdout
        claims = ["--data-urlencode", f"signature={signature}", "-d", "content=text", "-d"]
        self.assertEqual([status(base + "/pod/hmac/verify", *claims, f"uuid={each}") for each in (uuid, other)],
                         ["200", "403"])
        self.assertEqual([status(ended + "/pod/uuid"), status(base + "/pod/uuid", flavor=""),
                          status(base + "/apps/x/image/id")],
                         ["401", "404", "404"])


class RktMore(RktCase):
    @proves("C143", "C144", "C145", "C146", "C181", "C182", "C183", "C184", "M9", "M16", "M20")
    def test_docker_images(self):
        layers = [sample_images.base_layer(), tar([Entry("bin/.wh.vi"), Entry("etc/motd", b"layer\n"),
                                                   Entry("var/www/index", b"from the image\n")])]
        image = sample_images.from_layers("team/app:latest", layers, {
            "Entrypoint": ["sh", "-c"], "Cmd": ["cat /etc/motd; echo $A; ls /bin/vi || true"], "Env": ["A=b"],
            "ExposedPorts": {"80/tcp": {}}, "Volumes": {"/var/www": {}}})
        with self.node_network(), sample_images.Registry(htpasswd=HTPASSWD) as registry:
            url = "docker://" + registry.push(image, options=["--dest-creds", "linfan:secret"]).removesuffix(":latest")
            self.refuses("signature verification for docker images is not supported", "fetch", url)
            self.refuses("authentication required", INSECURE, "fetch", url)
            for directory, password in ((self.work / "system", "wrong"), (self.root / "etc/rkt", "secret")):
                (directory / "auth.d").mkdir(parents=True)
                (directory / "auth.d/test.json").write_text(json.dumps({
                    "rktKind": "dockerAuth", "rktVersion": "v1", "registries": [registry.host],
                    "credentials": {"user": "linfan", "password": password}}))
            self.rkt(INSECURE, "--system-config=system", "fetch", url)
            name = registry.host.replace(":", "_") + "/team/app"
            self.assertIn(name.replace("/", "-") + "-latest.aci", self.node("docker2aci", "--insecure", url).stdout)
        self.assertRegex(self.rkt("image", "list").stdout, name + r":latest\s.*\strue")
        volume = "--volume=volume-var-www,kind=empty"
        ran = self.rkt(INSECURE, "run", "--net=none", volume, url + ":latest")
        self.assertEqual(ran.stdout, "layer\nb\n")
        self.assertIn("found image in local store, skipping fetching from " + url, ran.stderr)
        ran = self.rkt(INSECURE, "run", "--net=none", url + ":latest", "--exec=/bin/cat", "--", "/var/www/index")
        self.assertIn('no volume specified for mount point "volume-var-www"', ran.stderr)
        self.assertIn("from the image", ran.stdout)

        sample_images.save(self.work / "saved.docker", image, sample_images.image())
        self.assertIn("--image", self.node("docker2aci", "saved.docker", status=1).stderr)
        self.assertEqual(self.node("docker2aci", "-image=team/app", "saved.docker").stdout,
                         "Generated ACI(s):\nteam-app-latest.aci\n")
        app = json.loads(self.node("actool", "cat-manifest", "team-app-latest.aci").stdout)["app"]
        self.assertEqual((app["ports"][0]["name"], app["environment"]), ("80-tcp", pairs(A="b")))
        files = self.node("docker2aci", "-debug", "-nosquash", "-image=team/app",
                          "saved.docker").stdout.splitlines()[1:]
        self.assertEqual(len(files), 2)
        self.rkt(INSECURE, "fetch", *files)
        self.assertEqual(self.rkt(INSECURE, "run", "--net=none", volume, "team/app").stdout, "layer\nb\n")
        self.cluster.ctl("image", "import", str(self.work / "saved.docker"), timeout=240)
        for runtime in ("native", "rkt"):
            self.await_row("image", "team/app:latest", lambda row: row["runtime"] == runtime)

    @proves("C123", "C127")
    def test_terminal_and_input(self):
        self.assertEqual(self.rkt("run", "--net=none", "--interactive", self.app("cat", "cat"),
                                  text="x" * 300_000).stdout, "x" * 300_000)
        for options, typed, expected in ((["--interactive", self.app("shell", "echo up; exec sh")],
                                          b"echo $((6 * 7))\n", b"42"),
                                         ([self.app("idle", IDLE)], b"", b"up")):
            master, slave = pty.openpty()
            self.addCleanup(os.close, master)
            process = subprocess.Popen(self.command("rkt", "run", "--net=none", "--uuid-file-save=uuid", *options),
                                       stdin=slave, stdout=slave, stderr=slave, env=self.environment)
            self.addCleanup(os.close, slave)
            seen = bytearray()

            def shows(text):
                if select.select([master], [], [], 0)[0]:
                    seen.extend(os.read(master, 4096))
                return text + b"\r\n" in seen
            wait_for(lambda: shows(b"up"), 30, "the app runs")
            os.write(master, typed)
            wait_for(lambda: shows(expected), 30, "the app responds")
            os.write(master, b"\x1d" * 3)
            self.assertEqual(process.wait(100), 0)
            self.assertIn("state=exited", self.rkt("status", (self.work / "uuid").read_text()).stdout)

    @proves("C132")
    def test_a_plain_unit_stops_the_pod_and_reports_its_status(self):
        self.rkt("fetch", self.app("idle", IDLE), self.app("failing", "exit 9"))
        (self.root / "etc/systemd/system/plain@.service").write_text(
            "[Service]\nExecStart=/usr/bin/rkt run --uuid-file-save=/run/%i.uuid example.test/%i\n")
        self.node("sh", "-c", "systemctl daemon-reload; systemctl start plain@idle; systemctl start plain@failing")

        def show(name, field):
            return self.node("systemctl", "show", "--value", "-p", field, f"plain@{name}").stdout.strip()
        wait_for(lambda: show("failing", "ActiveState") == "failed", 30, "the unit fails")
        self.assertEqual(show("failing", "ExecMainStatus"), "9")
        wait_for(lambda: "up\n" in self.node("journalctl", "-u", "plain@idle", "-o", "cat").stdout, 30, "the app logs")
        self.node("systemctl", "stop", "plain@idle")
        self.assertEqual(show("idle", "Result"), "success")
        self.assertIn("state=exited", self.rkt("status", (self.root / "run/idle.uuid").read_text()).stdout)

    @proves("C196")
    def test_socket_activation(self):
        self.app("lazy", "echo $LISTEN_FDS $LISTEN_PID $$ $(readlink /proc/self/fd/3); exit 4", app={
            "ports": [{"name": "lazy", "protocol": "tcp", "port": 4000, "socketActivated": True}]})
        self.app("caller", "echo first; nc 127.0.0.1 4000; sleep 9999")
        self.assertRegex(self.rkt("run", "--net=none", "lazy.aci", "caller.aci", status=4).stdout,
                         r"^first\n1 1 1 socket:")

    @proves("C131")
    def test_a_killed_pod_leaves_nothing_in_the_way(self):
        self.app("web", "hostname > /www/index.html; httpd -p 80 -h /www; " + IDLE, {"www/x": ""}, app=WEB)
        _, uuid = self.background("web.aci")
        address = self.await_row("container", f"web-{uuid[:8]}",
                                 lambda row: row["address"])["address"].rsplit(".", 1)[0] + ".200"
        for _ in range(2):
            process, uuid = self.background(f"--net=default:IP={address}", "--port=http:8081", "web.aci")
            self.assertEqual([self.fetch_url(url) for url in (address, "127.0.0.1:8081")], [f"rkt-{uuid}\n"] * 2)
            self.refuses("Port 8081/tcp is already in use", "run", "--port=http:8081", "web.aci")
            row = self.await_row("container", f"web-{uuid[:8]}", lambda row: row["state"] == "Running")
            self.node("kill", "-KILL", re.search(r"pid=(\d+)", self.rkt("status", uuid).stdout).group(1))
            self.assertEqual(self.await_row("container", row["name"], lambda row: row["state"] == "Exited")["exitCode"],
                             255)
            wait_for(lambda: not (self.root / f"proc/{row['pid']}").exists(), 30, "the app has ended")
        self.rkt("gc", "--grace-period=0s")
        self.assertNotIn("8081", self.node("iptables", "-t", "nat", "-S").stdout)

    @proves("C172")
    def test_pod_manifest_and_failures(self):
        image = self.rkt("fetch", self.app("idle", IDLE)).stdout.strip()
        pod = {"acKind": "PodManifest", "acVersion": "0.7.1", "volumes": [{"name": "shared", "kind": "empty"}],
               "apps": [
            {"name": name, "image": {"id": image}, "mounts": [{"volume": "shared", "path": "/shared"}],
             "readOnlyRootFS": True,
             "app": {"exec": ["/bin/sh", "-c", script], "user": "/bin/busybox", "group": "0", "isolators": [
                 {"name": "os/linux/capabilities-retain-set", "value": {"set": ["CAP_CHOWN"]}}]}}
            for name, script in (("one", "touch /x || grep CapEff /proc/self/status; touch /shared/x; sleep 9999"),
                                 ("two", "until ls /shared/x; do sleep 0.1; done > /dev/null 2>&1; exit 3"))]}
        (self.work / "pod.json").write_text(json.dumps(pod))
        self.assertEqual(self.rkt("run", "--net=none", "--pod-manifest=pod.json", status=3).stdout,
                         "CapEff:\t0000000000000001\n")
        self.refuses('cannot start "/bin/missing"', "run", "--net=none", image, "--exec=/bin/missing", status=125)
        self.refuses("duplicate app", "run", image, image)

        process, uuid = self.background("--net=none", image)
        name = self.await_row("container", f"idle-{uuid[:8]}", lambda row: row["state"] == "Running")["name"]
        self.assertIn("Cannot pause a rkt pod", self.cluster.ctl("container", "pause", name, check=False).stderr)
        self.assertIn("quarterdeck/stage1-runc", self.cluster.ctl("container", "inspect", name).stdout)
        log = subprocess.Popen([program("qdctl"), "--config", f"{self.cluster.dir}/console", "--profile", "local",
                                "container", "logs", "-f", name], stdout=subprocess.PIPE, text=True)
        self.cluster.ctl("container", "stop", name)
        self.assertEqual((process.wait(100), log.communicate(timeout=100)[0]), (0, "up\nbye\n"))

    @proves()
    def test_keys_and_downloads_are_guarded(self):
        data = aci(manifest("example.test/guarded"))
        past = ["--faked-system-time", "20200101T000000!"]
        key = self.make_key("expired", "Expired <expired@example.test>", expiry="1d", options=past)
        self.rkt("trust", "--skip-fingerprint-review", "--root", "expired.gpg")
        self.refuses("expired key", "fetch", self.signed("expired.aci", data, key, past))
        key = self.make_key("revoked", "Revoked <revoked@example.test>")
        self.signed("revoked.aci", data, key)
        self.gpg("--import",
                 data=(self.work / f"gnupg/openpgp-revocs.d/{key.upper()}.rev").read_bytes().replace(b":--", b"--"))
        (self.work / "revoked.gpg").write_bytes(self.gpg("--export", key))
        self.rkt("trust", "--skip-fingerprint-review", "--root", "revoked.gpg")
        self.refuses("revoked key", "fetch", "revoked.aci")
        self.refuses("is not trusted for", "fetch", self.signed("longer.aci", aci(manifest("example.testing/a"))))
        self.refuses("invalid prefix", "trust", "--prefix=../x", "publisher.gpg")
        (self.work / "secret.gpg").write_bytes(self.gpg("--export-secret-keys", key))
        self.refuses("this is a secret key", "trust", "--root", "secret.gpg")

        self.pages.update({"/loop.aci.asc": "/loop.aci.asc", "/key": "http://example.test:8000/key",
                           "/file.aci.asc": "file:///x"})
        self.refuses("too many redirects", "fetch", "https://example.test/loop.aci")
        self.refuses("keys need https", "trust", "--root", "https://example.test/key")
        self.refuses("expected an http or https URL", "fetch", "https://example.test/file.aci")
        self.publish("/plain.aci", data)
        self.assertIn("SSL", self.node("env", "-u", "SSL_CERT_FILE", "rkt", "fetch", "https://example.test/plain.aci",
                                       status=1).stderr)
        (self.work / "private/auth.d").mkdir(parents=True)
        (self.work / "private/auth.d/site.json").write_text(json.dumps({
            "rktKind": "auth", "rktVersion": "v1", "domains": ["example.test", "example.test:8000"], "type": "basic",
            "credentials": {"user": "a", "password": "b"}}))
        self.pages["/moved.aci"] = "http://example.test:8000/plain.aci"
        self.requests.clear()
        self.rkt(INSECURE, "--local-config=private", "fetch", "https://example.test/moved.aci")
        self.assertEqual(self.requests,
                         [("/moved.aci", "Basic " + base64.b64encode(b"a:b").decode()), ("/plain.aci", None)])
        (self.work / "bomb.aci").write_bytes(gzip.compress(data) + gzip.compress(bytes(1 << 20)) * 300)
        self.refuses("more than 100 times its size", INSECURE, "fetch", "bomb.aci")

    def trust(self, key):
        (self.work / "current.gpg").write_bytes(self.gpg("--export", key))
        self.rkt("trust", "--skip-fingerprint-review", "--prefix=example.test", "current.gpg")

    @proves()
    def test_stored_images_need_a_valid_key(self):
        def on_day(day):
            return ["--faked-system-time", f"202001{day:02}T000000!"]
        key = self.make_key("aging", "Aging <aging@example.test>", options=on_day(1))
        self.gpg(*on_day(1), "--quick-add-key", key, "ed25519", "sign", "never")
        subkey = re.findall(r"fpr:+(\w+)", self.gpg("--with-colons", "--list-keys", key).decode())[1]
        self.trust(key)
        by_primary, by_subkey = (
            self.rkt("fetch", self.signed("aging.aci", aci(manifest("example.test/" + signer.lower())), signer + "!",
                                          on_day(1))).stdout.strip() for signer in (key, subkey))
        self.gpg(*on_day(2), "--quick-set-expire", key, "1d")
        self.trust(key)
        for image in (by_primary, by_subkey):
            self.refuses("expired key", "run", image)
        self.gpg(*on_day(3), "--quick-set-expire", key, "50y")
        self.trust(key)
        self.rkt("fetch", by_primary, by_subkey)
        self.gpg(*on_day(4), "--quick-set-expire", key, "1d", subkey)
        self.trust(key)
        self.refuses("expired key", "run", by_subkey)
        self.gpg("--command-fd=0", "--edit-key", key, data=b"key 1\nrevkey\ny\n0\n\ny\nsave\n")
        self.trust(key)
        self.refuses("revoked key", "run", by_subkey)
        self.rkt("fetch", by_primary)
        self.gpg("--import",
                 data=(self.work / f"gnupg/openpgp-revocs.d/{key.upper()}.rev").read_bytes().replace(b":--", b"--"))
        self.trust(key)
        self.refuses("revoked key", "run", by_primary)

    @proves()
    def test_a_prepared_pod_is_checked_again(self):
        key = self.make_key("library", "Library <library@example.test>")
        self.trust(key)
        self.rkt("fetch", self.signed("library.aci", aci(manifest("example.test/library")), key))
        self.signed("later.aci", aci(manifest("example.test/later", "echo ran", dependencies=[
            {"imageName": "example.test/base"}, {"imageName": "example.test/library"}])))
        verified, unverified = (self.rkt(*flags, "prepare", "later.aci").stdout.strip() for flags in ([], [INSECURE]))
        (self.root / f"etc/rkt/trustedkeys/prefix.d/example.test/{key}").unlink()
        self.refuses('is not trusted for "example.test/library"', "run-prepared", "--net=none", verified)
        self.assertEqual(self.rkt("run-prepared", "--net=none", unverified).stdout, "ran\n")
        self.trust(key)
        self.assertEqual(self.rkt("run-prepared", "--net=none", verified).stdout, "ran\n")

    @proves("S161")
    def test_a_pod_with_its_own_unit_is_a_machine(self):
        def machines():
            return [line.split()[:3] for line in self.node("machinectl", "list", "--no-legend").stdout.splitlines()]

        def start(name, command):
            (self.root / f"etc/systemd/system/{name}.service").write_text(
                f"[Service]\nKillMode=mixed\nRestart=always\nExecStart={command}\n")
            self.node("sh", "-c", f"systemctl daemon-reload; systemctl start {name}")
            self.addCleanup(self.node, "systemctl", "stop", name)

        def running(name, previous=None):
            path = self.root / f"run/{name}.uuid"
            uuid = wait_for(lambda: path.exists() and path.read_text() != previous and path.read_text(), 30, "a pod")
            return uuid, self.await_row("container", f"idle-{uuid[:8]}", lambda row: row["state"] == "Running")

        self.rkt("fetch", self.app("idle", IDLE))
        run = "/usr/bin/rkt run --net=none --uuid-file-save=/run/%p.uuid example.test/idle"
        start("cronlike", f"/bin/sh -c '{run} & wait'")
        _, shared = running("cronlike")
        start("own", run)
        uuid = None
        for restarts in (True, False):
            uuid, _ = running("own", uuid)
            wait_for(lambda: machines() == [[f"rkt-{uuid}", "container", "rkt"]], 30, "only this pod is registered")
            self.node("machinectl", *(["kill", "--kill-whom=leader"] if restarts else ["terminate"]), f"rkt-{uuid}")
        wait_for(lambda: not machines() and "state=exited" in self.rkt("status", uuid).stdout, 30, "the pod has ended")
        traced = self.cluster.ctl("trace", "live", "-n", "1", "-pc", "-c", "topprocs_cpu", "container.name!=host")
        self.assertIn(shared["name"], traced.stdout)
        self.assertNotIn("unknown", traced.stdout)

    @proves("C107", "C161", "C163", "C165", "M17")
    def test_help_and_install(self):
        text = self.rkt("help").stdout
        for name in """api-service enter fetch gc install list metadata-service prepare rm run run-prepared status
                trust version help --debug --dir=DIR --insecure-skip-verify --local-config=DIR --system-config=DIR
                --help --trust-keys-from-https""".split():
            self.assertIn(f"\t{name} ", text)
        self.assertIn("rkt version 0.10.0\nappc version 0.7.1\n", self.rkt("version").stdout)
        self.assertIn("permission denied", self.node("setpriv", "--reuid=65534", "rkt", "list", status=1).stderr)
        self.node("sed", "-i", "/^rkt:/d", "/etc/group")
        self.refuses("the group rkt does not exist", "install", "--dir=store")
        self.node("sh", "-c", "echo rkt:x:4242: >> /etc/group")
        self.rkt("install", "--dir=store")
        self.assertCountEqual(os.listdir(self.work / "store"), ["cas", "locks", "pods", "tmp"])
        self.assertEqual((self.work / "store/cas").stat().st_gid, 4242)
        self.assertEqual(self.rkt("--dir=store", "image", "list", "--no-legend").stdout, "")


if __name__ == "__main__":
    main()
