# SPDX-License-Identifier: GPL-3.0-or-later
import sys

from run_tests import SOURCE_DIR

from .check import main
from .stages import STAGES

sys.exit(main(STAGES, SOURCE_DIR))
