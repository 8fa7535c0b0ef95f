// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QStringList>

namespace qd::window {

/// What `text`, a label of an earlier release or two or more words of one, may read today. It may
/// have the role and the marks of a line of accessible text. The table is former_labels.txt.
QStringList currentLabels(const QString &text);

} // namespace qd::window
