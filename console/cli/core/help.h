// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/core/applet.h"

#include <QMap>

namespace qd::cli {

/// The commands of a group such as {"store"}, or an overview if `group` is empty.
QString helpOfGroup(const QList<Applet> &applets, const QStringList &group);
/// Usage, arguments, options, examples and exit statuses of one applet.
QString helpOf(const Applet &applet);
/// Manual pages in man(7) format by file name: qdctl.1, and qdctl-WORD.1 for each first word.
QMap<QString, QString> manPages(const QList<Applet> &applets);

} // namespace qd::cli
