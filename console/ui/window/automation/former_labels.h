// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QStringList>

namespace qd::window {

/// What `text`, a label of an earlier release or two or more words of one, may read today. It may
/// have the role and the marks of a line of accessible text. The table is former_labels.txt.
QStringList currentLabels(const QString &text);
/// The sequences of acts that may replace a click on a control that has moved or changed its role.
QList<QStringList> currentActs(const QString &act);
/// Whether `key G`, followed by these lines, is meant to open the menu of views. In the Journal and
/// Fleet views of release 0.1, it did what Shift+G does now.
bool usesGoToMenu(const QStringList &nextLines);

} // namespace qd::window
