// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/model/unit_text.h"

#include <QList>

/// What `systemctl edit` puts around the text of a drop-in for an editor: where it goes, and the
/// unit as it is now, as remarks. Pure.
namespace qd::cli {

QString framed(const UnitText &dropIn, const QList<UnitText> &files);
/// What was written between the two remarks, without blanks around it, with a line's end. Empty
/// when there is nothing.
QString unframed(const QString &text);

} // namespace qd::cli
