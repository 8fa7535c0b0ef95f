// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QString>
#include <vector>

namespace qd::terminal {

/// As a program asked for it; what it looks like, a view knows.
struct Colour {
    enum class Kind : quint8 {
        Usual,   ///< none was asked for
        Palette, ///< `first` is one of 256
        Exact,   ///< red, green, blue
    };
    Kind kind = Kind::Usual;
    quint8 first = 0;
    quint8 second = 0;
    quint8 third = 0;
    bool operator==(const Colour &) const = default;
};

struct Style {
    Colour ink;
    Colour ground;
    bool bold = false;
    bool italic = false;
    bool underlined = false;
    bool struck = false;
    bool reversed = false;
    bool operator==(const Style &) const = default;
};

/// Text of one style, from a column on.
struct Run {
    int column = 0;
    int width = 0; ///< columns
    QString text;
    Style style;
    /// Each QChar takes a column. A letter that does not, or that another font may have to draw,
    /// has a run of its own, so that what follows stands in its place.
    bool isPlain = true;
};

/// A line of a terminal; what nothing was written to has no run.
using Line = std::vector<Run>;

/// The text between two columns.
QString textOf(const Line &line, int from, int to);
/// The column after the last one that shows something.
int endOf(const Line &line);

} // namespace qd::terminal
