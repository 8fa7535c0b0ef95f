# SPDX-License-Identifier: GPL-3.0-or-later
"""The sidebar, the file dialog and --drive files, on the demo cluster."""
import re
import tempfile
from pathlib import Path

from console import Console, ConsoleCase
from qdtest import main, proves


class Frame(ConsoleCase):
    def demo(self, acts: list[str]) -> Console:
        config = self.enterContext(tempfile.TemporaryDirectory())
        return self.console(acts, "--demo", "--profile", "harbour", "--config", config)

    @proves()
    def test_automate_continues_after_saving(self) -> None:
        directory = self.enterContext(tempfile.TemporaryDirectory())
        self.demo(["go script", "click #automateScript", "key Ctrl+A", f"type {directory}/report.js", "key Return",
                   "await field: Name = report"]).finish()

    @proves()
    def test_g_and_a_letter_leave_the_journal_and_fleet(self) -> None:
        self.demo(["await text: live", "key Ctrl+6", "await #journal", "key G", "key F", "await #fleet",
                   "key G", "await dialog: Go to", "key Escape", "gone dialog: Go to", "key G", "type j",
                   "await #journal", "key /", "key G", "await = g"]).finish()

    @proves()
    def test_groups_add_up_badges_and_lead_to_their_views(self) -> None:
        console = self.demo([
            "await button: Pods, problems", "click #view.units", "await #units.table",
            "click #units.filter", "type hello", "await Filter units = hello", "picture open",
            "click #view.backup", "await button: Backups [selected]", "await #view.units", "picture closed",
            "click #group.security", "await button: Access [selected]", "picture unfolded", "key Alt+Left",
            "click #group.network", "await button: Ingress [selected]", "key Alt+Left",
            "await button: Backups [selected]",
            "click #group.tools", "await #view.terminal", "gone #view.views",
            "go store", "click #store.showV3", "await #kvTable", "click #keyspaceSwitch.tab.v2", "await #storeTree"])
        console.finish()
        self.assertEqual(len(re.findall(r"button: (?:Pods|Units), problems: ", console.text("open"))), 2)
        badges = re.findall(r"button: (?:Access|Settings), problems: (\d+)", console.text("unfolded"))
        self.assertIn(f"link: Administration, problems: {sum(map(int, badges))}\n", console.text("closed"))

    @proves()
    def test_an_unknown_workspace_is_an_error(self) -> None:
        with self.assertRaisesRegex(AssertionError, 'Unknown workspace "typo"'):
            self.demo(["go typo"]).finish()

    @proves()
    def test_an_unknown_command_is_an_error(self) -> None:
        with self.assertRaisesRegex(AssertionError, r'line 1 \(typo\).*Unknown command "typo". Available: await'):
            self.demo(["typo"]).finish()

    @proves()
    def test_the_file_dialog_offers_a_name_and_saves_on_a_click(self) -> None:
        directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (directory / "a #1").mkdir()
        (directory / "a #1" / "other.service").touch()
        self.demo([
            "go units", "click #unitNew", "await #editorName", "type job.service", "click #editorSaveFile",
            "await field: File name or path = job.service", f"type {directory}/missing/a", "key Return",
            "await missing does not exist", "key Ctrl+A", f"type {directory}", "key Return", "click button a #1",
            "await button: other.service", "type copy.service", "click #submitButton", "await Unit file saved",
        ]).finish()
        self.assertIn("[Service]", (directory / "a #1" / "copy.service").read_text(encoding="utf-8"))


if __name__ == "__main__":
    main()
