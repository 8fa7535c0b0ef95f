// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

namespace qd::test {

/// Adds a test to a merged test program, which runs the test whose name it was started under.
struct Registration {
    Registration(const char *name, int (*main)(int, char **));
};

} // namespace qd::test
