// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/disk/board.h"

namespace qd::update {

QString boardFor(const QString &board, const QString &architecture)
{
    const QString last = board.section(u'-', -1);
    if (last == u"amd64" || last == u"arm64" || last == architecture)
        return board.chopped(last.size()) + architecture;
    return architecture == u"amd64" ? board : QString(board + u'-' + architecture);
}

} // namespace qd::update
