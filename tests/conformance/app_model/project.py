# SPDX-License-Identifier: GPL-3.0-or-later
"""The Compose project that the sequences deploy, as it is on the user's computer.

Every row that the test writes to a volume and every version of an uploaded file is a unique *token*, so a search of
the nodes' disks shows whether it still exists.
"""
import dataclasses
import json
import re
import shutil
from pathlib import Path

import sample_images
from kube_case import IDLE, IMAGE

PASSWORD = "DB_PASSWORD"
TOKEN = re.compile(r"<[\w.-]+>")
PORT = 8080
PADDING = "x" * (800 << 10)  # above the 768 KiB up to which read-only files go into Secrets

# The database logs its start and stop in its volume. That reveals even a brief second writer or wrong password.
DATABASE = (f"id=$(cat /proc/sys/kernel/random/uuid); trap 'echo stop $id >>/db/log; exit 0' TERM; "
            f"echo start $id ${PASSWORD} >>/db/log; sleep 100000 & wait")
SERVER = f"trap 'exit 0' TERM; touch /data/rows; httpd -f -p {PORT} -h /data & wait"
# A dump is a row's token, which replaces the other rows. Anything else fails, but only after that damage.
CLIENT = f"""case "$*" in *'-f -') ;; *) echo PostgreSQL; exit ;; esac
sed -i '/^row/d' /db/log
token=$(grep '^<row') && echo row $token ${PASSWORD} >>/db/log
"""
DATABASE_IMAGE = "registry.test/logging-database:1"


def database_image() -> sample_images.Image:
    """It looks like PostgreSQL's image, so that the cluster can load a dump into a copy."""
    scripts = {"postgres": DATABASE, "psql": CLIENT, "pg_dumpall": ""}
    return sample_images.image(DATABASE_IMAGE, {f"/bin/{name}": f"#!/bin/sh\n{text}" for name, text in scripts.items()},
                               {"Env": ["PATH=/bin", "PG_MAJOR=18", "PGDATA=/db"], "Cmd": ["postgres"]})


def role_of(service: str) -> str:
    """A renamed service keeps its role: db, web or worker."""
    return service.split("-")[0]


@dataclasses.dataclass
class Project:
    name: str
    db: str = "db"
    web: str = "web"
    data_directory: str = "data"
    version: str = "local-0"  # in the worker's directory, so it is also visible while the application is stopped
    mode: str = "mode-0"
    password: str = "secret-0"
    declares_domain: bool = True
    files: dict[str, str] = dataclasses.field(default_factory=dict)  # tokens, by their paths in the web container

    @property
    def declared_host(self) -> str:
        return f"file.{self.name}.test"

    @property
    def added_host(self) -> str:
        return f"added.{self.name}.test"

    @property
    def shape(self) -> tuple[str, ...]:
        """What identifies a revision from outside. Compare with Snapshot.shape."""
        return self.db, self.web, "worker", self.version

    def compose_file(self) -> dict:
        def service(script: str, **fields: object) -> dict:
            return {"image": IMAGE, "command": ["sh", "-c", script.replace("$", "$$")], "restart": "always",
                    "stop_grace_period": "5s", **fields}

        web = service(SERVER, environment={"MODE": self.mode}, depends_on=[self.db],
                      volumes=[f"./{self.data_directory}:/data", "./media:/media:ro"])
        if self.declares_domain:
            web["x-quarterdeck-domains"] = [{"host": self.declared_host, "port": PORT}]
        db = service("", image=DATABASE_IMAGE, command=["postgres"], environment={PASSWORD: f"${{{PASSWORD}}}"},
                     volumes=["db:/db"])
        worker = service(IDLE, working_dir=f"/version={self.version}")
        return {"name": self.name, "services": {self.db: db, self.web: web, "worker": worker}, "volumes": {"db": {}}}

    def write(self, root: Path) -> None:
        """Makes the directory match the project. Unchanged files keep their times."""
        wanted = {"compose.yaml": json.dumps(self.compose_file()), ".env": f"{PASSWORD}={self.password}\n",
                  "media/padding": PADDING}
        for path, token in self.files.items():
            wanted[re.sub("^data/", self.data_directory + "/", path.lstrip("/"))] = token + "\n"

        for directory in root.glob("data*"):
            directory.rename(root / self.data_directory)
        for name, text in wanted.items():
            path = root / name
            path.parent.mkdir(parents=True, exist_ok=True)
            if not path.exists() or path.read_text() != text:
                path.write_text(text)

        needed = {each for name in wanted for each in (root / name, *(root / name).parents)}
        for path in sorted(set(root.rglob("*")) - needed, reverse=True):
            if path.is_dir():
                shutil.rmtree(path)
            else:
                path.unlink()
