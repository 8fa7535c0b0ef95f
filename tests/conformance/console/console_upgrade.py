# SPDX-License-Identifier: GPL-3.0-or-later
"""An admin decides on a finding of the upgrade's check in the window."""
from console import ConsoleCase
from kube_case import KubeCase
from pending_upgrade import begin_upgrade, is_migrated
from qdtest import main, proves, wait_for


class Upgrade(KubeCase, ConsoleCase):
    @proves()
    def test_accepting_the_last_finding_starts_the_migration(self) -> None:
        begin_upgrade(self)
        self.console(["await The upgrade waits for a decision on Deployment/default/undecided",
                      "await A pod that exceeds its disk limits will be evicted", "click button Accept",
                      "click button Accept the effect", "gone The upgrade waits"],
                     "--config", self.config_directory(), "--profile", "local").finish()
        wait_for(lambda: is_migrated(self), 30, "the migration")


if __name__ == "__main__":
    main()
