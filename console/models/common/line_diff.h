// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QString>
#include <QVariantList>

/// What has changed from one text to another, line by line. Pure.
namespace qd::models {

struct DiffLine {
    enum Kind { Same, Removed, Added, Gap };
    Kind kind = Same;
    int before = 0; ///< line number in the old text, from 1; 0: it is not in it
    int after = 0;
    QString text; ///< of a gap: empty; `before` and `after` say how many lines are left out

    bool operator==(const DiffLine &) const = default;
};

/// The shortest way from the one to the other; removed lines stand before the added ones.
QList<DiffLine> diffLines(const QString &before, const QString &after);
/// Only what has changed, with so many lines around it; gaps in between.
QList<DiffLine> folded(const QList<DiffLine> &lines, int around = 3);
/// {kind ("same", "removed", "added", "gap"), before, after, text} each, for a view.
QVariantList toRows(const QList<DiffLine> &lines);

} // namespace qd::models
