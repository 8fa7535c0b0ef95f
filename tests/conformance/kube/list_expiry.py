# SPDX-License-Identifier: GPL-3.0-or-later
"""A paged list expires with time on a quiet cluster."""
import time

from kube_case import KubeCase, manifest, path_of
from qdtest import main, proves, wait_for

MAPS = path_of("ConfigMap")
LIFETIME_SECONDS = 300


class ListExpiry(KubeCase):
    def page(self, token):
        return self.api.request("GET", MAPS, labelSelector="paged", limit=1, **{"continue": token})

    @proves()
    def test_a_token_expires_and_the_list_continues_from_the_current_state(self):
        for name in "ac":
            self.api.create(manifest("ConfigMap", name, {"paged": "yes"}))
        began = time.monotonic()
        first = self.api.call("GET", MAPS, labelSelector="paged", limit=1)["metadata"]
        self.api.create(manifest("ConfigMap", "b", {"paged": "yes"}))
        self.assertEqual(self.page(first["continue"]).body["items"][0]["metadata"]["name"], "c")

        wait_for(lambda: self.page(first["continue"]).code != 200, LIFETIME_SECONDS + 20, "the token expires")
        self.assertGreater(time.monotonic() - began, LIFETIME_SECONDS - 1)
        expired = self.page(first["continue"])
        self.assertEqual((expired.code, expired.body["reason"]), (410, "Expired"))
        rest = self.page(expired.body["metadata"]["continue"])
        self.assertEqual(rest.body["items"][0]["metadata"]["name"], "b")

        with self.api.watch("ConfigMap", labelSelector="paged", resourceVersion=first["resourceVersion"]) as watch:
            self.assertEqual(next(watch)["type"], "ADDED", "a watch still resumes")


if __name__ == "__main__":
    main()
