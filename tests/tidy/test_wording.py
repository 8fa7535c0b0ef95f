# SPDX-License-Identifier: GPL-3.0-or-later
"""The wording rule of tidy.py looks only at string literals, and joins adjacent ones."""
import contextlib
import io

from qdtest import Case, main
from tidy import Tidy


class Wording(Case):
    @staticmethod
    def findings(source):
        with contextlib.redirect_stdout(io.StringIO()) as printed:
            Tidy().check_wording("agent/a.cpp", source)
        return printed.getvalue()

    def test_a_phrase_is_found_across_adjacent_literals(self):
        self.assertIn('agent/a.cpp:2: wording: "under way"', self.findings('f(\'"\');\nf("it is under "\n  "way");'))

    def test_comments_names_and_standard_english_pass(self):
        self.assertEqual(self.findings('// "start anew"\n/* "no room" */ anew("anew", "There is no file");'), "")


if __name__ == "__main__":
    main()
