# SPDX-License-Identifier: GPL-3.0-or-later
import sys

from run_tests import SOURCE_DIR

from .check import main
from .parts import CATALOG

sys.exit(main(CATALOG, SOURCE_DIR))
