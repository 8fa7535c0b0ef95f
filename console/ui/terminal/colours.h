// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "line.h"

#include <QColor>
#include <QList>

namespace qd::terminal {

/// What programs' colours look like in a theme.
struct Palette {
    QColor ink;
    QColor ground;
    QList<QColor> named; ///< the sixteen that have names; the others are the same everywhere

    bool operator==(const Palette &) const = default;
};

struct Inks {
    QColor ink;
    QColor ground; ///< invalid: the usual one
};

/// Text is always to be read: where a program's colours are too near each other, as white is on a
/// light ground, the ink is made darker or lighter.
Inks inksOf(const Style &style, const Palette &palette);

/// As WCAG has it: from 1, the same, to 21, black on white.
double contrastOf(const QColor &one, const QColor &other);

} // namespace qd::terminal
