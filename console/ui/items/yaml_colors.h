// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "unit_colors.h"

namespace qd::charts {

/// Highlights YAML: top-level keys as sections, other keys as names, literals and `$variables` as
/// specifiers.
class YamlColors : public qd::charts::UnitColors {
    Q_OBJECT
    QML_ELEMENT

public:
    using UnitColors::UnitColors;

protected:
    void highlightBlock(const QString &text) override;
};

} // namespace qd::charts
