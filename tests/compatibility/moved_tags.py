# SPDX-License-Identifier: GPL-3.0-or-later
"""A pod that is replaced outside a deployment follows its image's tag, as in Kubernetes."""
import sys

import sample_images
from qdtest import SOURCE, main

sys.path.append(f"{SOURCE}/tests/conformance/operations")
from deployments import DeploymentCase, web  # noqa: E402


class MovedTags(DeploymentCase):
    def test_a_restart_follows_the_tag(self) -> None:
        registry = self.registry()

        def push(text: str) -> str:
            return registry.push(sample_images.image("moving:1", {"/text": text}))

        def text_after(command: str) -> str:
            before = self.pod()["metadata"]["uid"]
            self.kubectl("-n", self.ns, *command.split())
            self.wait_pods("app=web", 1, lambda pod: pod["metadata"]["uid"] != before, self.ns)
            return self.shell("cat /text")
        image = push("one")
        self.deploy(web(image=image, imagePullPolicy="Always"))
        push("two")
        self.assertEqual(text_after("delete pods --all"), "two")
        self.deploy({"revision": 1})
        self.assertEqual(text_after("delete pods --all"), "one")
        self.assertEqual(text_after("rollout restart deploy/web"), "two")
        for text, command in (("three", "rollout restart deploy/web"), ("four", "delete pods --all")):
            self.deploy(web(image=image, imagePullPolicy="IfNotPresent", env=[{"name": text, "value": "1"}]))
            self.import_images(sample_images.image(image, {"/text": text}))
            self.assertEqual(text_after(command), text)


if __name__ == "__main__":
    main()
