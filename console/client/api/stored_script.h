// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QString>

namespace qd::session {

inline constexpr QLatin1String kBundleMark("/* Quarterdeck bundle, version 1 */");
/// Releases up to 0.5 stored an ES2016 bundle, with the original script in a line that starts so.
inline constexpr QLatin1String kOriginalComment("\n//# quarterdeckOriginal=");

/// The original script in an automation's bundle; `stored` itself if it has none.
inline QString originalScript(const QString &stored)
{
    const qsizetype at = stored.lastIndexOf(kOriginalComment);
    if (at < 0 || !stored.startsWith(kBundleMark))
        return stored;
    const QString encoded = stored.mid(at + kOriginalComment.size()).section(u'\n', 0, 0);
    const QByteArray original = qUncompress(QByteArray::fromBase64(encoded.toLatin1()));
    return original.isEmpty() ? stored : QString::fromUtf8(original);
}

} // namespace qd::session
