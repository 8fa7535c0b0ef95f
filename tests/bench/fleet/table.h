// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QString>
#include <vector>

namespace qd::bench {

/// One thing that was measured for clusters of several sizes.
struct Figure {
    QString name;
    std::vector<double> values; ///< by size
};

/// Prints the figures with what each grows by from one size to the next.
void printTable(const std::vector<int> &sizes, const std::vector<Figure> &figures);

} // namespace qd::bench
