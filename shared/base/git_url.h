// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QRegularExpression>
#include <optional>

namespace qd {

struct GitSshServer {
    QString host;
    quint16 port = 0;
};

/// Of ssh://USER@HOST[:PORT]/PATH or USER@HOST:PATH; nothing for any other URL. No part of an
/// accepted URL can be taken for an option.
inline std::optional<GitSshServer> sshServerOf(const QString &url)
{
    static const QRegularExpression full(
        R"(\Assh://\w[\w.-]*@(\w[\w.-]*)(?::([0-9]{1,5}))?/[\w~][!-~]*\z)");
    static const QRegularExpression brief(R"(\A\w[\w.-]*@(\w[\w.-]*):/?[\w~][!-~]*\z)");
    const auto match = (url.contains(u"://") ? full : brief).match(url);
    const quint16 port = match.captured(2).isEmpty() ? 22 : match.captured(2).toUShort();
    if (!match.hasMatch() || port == 0)
        return std::nullopt;
    return GitSshServer{match.captured(1), port};
}

} // namespace qd
