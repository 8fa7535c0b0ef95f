# SPDX-License-Identifier: GPL-3.0-or-later
"""./qd release-check. docs/testing.md describes it."""
