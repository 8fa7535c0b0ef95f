# SPDX-License-Identifier: GPL-3.0-or-later
"""cgpt and the release tool on image files, checked against sgdisk and openssl."""
import json
import os
import subprocess
import tempfile
from pathlib import Path

from qdtest import Case, main, program, proves

USR = "5DFBF5F4-2848-4BAC-AA5E-0D9A20B745A6"
UUID_A = "7130C94A-213A-4E5A-8E26-6CCE9662F132"


class UpdateTools(Case):
    def setUp(self):
        super().setUp()
        self.dir = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.dir / "cgpt").symlink_to(program("quarterdeck-update"))
        with open(self.dir / "disk", "wb") as disk:
            disk.truncate(16 << 20)
        self.sh(f"sgdisk -n 1:4096:+1M -t 1:EF00 -c 1:EFI-SYSTEM -A 1:set:2 -n 3:8192:+2M -t 3:{USR} -c 3:USR-A"
                f" -u 3:{UUID_A} -A 3:set:48 -A 3:set:56 -A 3:set:60 -n 4:12288:+2M -t 4:{USR} -c 4:USR-B disk")

    def sh(self, command, status=0):
        path = f"{self.dir}:{os.path.dirname(program('quarterdeck-update'))}:/usr/sbin:/sbin:{os.environ['PATH']}"
        run = subprocess.run(command, shell=True, cwd=self.dir, text=True, capture_output=True, timeout=120,
                             env={**os.environ, "PATH": path, "CGPT_DISK": "disk"})
        self.assertEqual(run.returncode, status, run.stderr)
        return run.stderr if status else run.stdout

    def attributes(self):
        self.assertIn("No problems found", self.sh("sgdisk -v disk"))
        return self.sh("sgdisk -i 3 -i 4 disk | sed -n 's/Attribute flags: //p'").split()

    @proves("U144", "U146")
    def test_show_and_find(self):
        lines = self.sh("cgpt show disk").splitlines()
        self.assertEqual(lines[0], "       start        size    part  contents")
        first = lines.index('        8192        4096       3  Label: "USR-A"')
        self.assertEqual(lines[first + 1:first + 4], [" " * 34 + text for text in (
            "Type: Alias for coreos-rootfs", f"UUID: {UUID_A}", "Attr: priority=1 tries=0 successful=1")])
        self.assertIn(" " * 34 + "Attr: Legacy BIOS Bootable", lines)
        self.assertEqual(lines[-1].split(), ["32767", "1", "Sec", "GPT", "header"])
        for name in ("coreos-rootfs", "coreos-usr"):
            self.assertEqual(self.sh(f"cgpt find -t {name}"), "disk3\ndisk4\n")
        self.assertEqual(self.sh("cgpt show -i 3 -S disk"), "1\n")

    @proves("U147", "U152")
    def test_changes_agree_with_sgdisk(self):
        self.assertIn("never booted", self.sh("cgpt prioritize disk4", 1))
        self.sh("cgpt add -P5 -T3 -S0 disk4")
        self.assertEqual(self.attributes(), ["1101000000000000", "0035000000000000"])
        self.sh("cgpt prioritize disk3")
        self.assertEqual(self.attributes(), ["1102000000000000", "0031000000000000"])
        self.sh("dd if=/dev/zero of=disk bs=512 seek=1 count=1 conv=notrunc; cgpt repair disk")
        self.assertEqual(self.attributes(), ["1102000000000000", "0031000000000000"])

    @proves()
    def test_bad_input_changes_nothing(self):
        before = (self.dir / "disk").read_bytes()
        self.assertIn("from 0 to 15", self.sh("cgpt add -S1 -P16 disk4", 1))
        self.assertIn("not a system partition", self.sh("cgpt add -P1 disk1", 1))
        self.assertIn("not a partition", self.sh("cgpt prioritize disk", 1))
        self.assertIn("Unknown option", self.sh("cgpt add -t data disk4", 2))
        self.assertIn("has no valid GPT", self.sh("truncate -s 1M empty; cgpt show empty", 1))
        self.assertEqual((self.dir / "disk").read_bytes(), before)

    @proves()
    def test_a_release_signed_with_an_openssl_key_boots(self):
        self.sh("mkdir keys; openssl genpkey -algorithm ed25519 -out key.pem; seq 100000 >image;"
                "openssl pkey -in key.pem -pubout | sed 's/$/\\r/' >keys/site.pem")
        pack = "quarterdeck-update release pack --board test --key key.pem image release --version"
        self.assertIn("expected three numbers", self.sh(f"{pack} 1.0", 1))
        self.sh(f"{pack} 1.2.3")
        manifest = json.loads(self.sh("quarterdeck-update release show release"))
        self.assertEqual(manifest["imageSha256"], self.sh("sha256sum image").split()[0])
        self.sh("quarterdeck-update release install --disk disk --partition 4 release")
        self.assertEqual(self.sh("quarterdeck-update release boot --disk disk --keys keys").split(),
                         ["PARTITION=4", f"OFFSET={12288 * 512}", "VERSION=1.2.3", "BOARD=test", "TRIAL=0"])
        self.assertIn("already exists", self.sh("quarterdeck-update release keygen key.pem new.pem", 1))
        self.sh("rm keys/*; quarterdeck-update release keygen other.pem keys/other.pem")
        refusal = self.sh("quarterdeck-update release boot --disk disk --keys keys", 1)
        self.assertIn("no signature by a trusted key", refusal)


if __name__ == "__main__":
    main()
