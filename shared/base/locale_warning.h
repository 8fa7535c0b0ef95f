// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QString>

namespace qd {

/// Call it once, before the application object is constructed. Without a UTF-8 locale, as under
/// cron, Qt 6.8 switches to C.UTF-8 and says so in four lines. The user has nothing to fix.
inline void ignoreLocaleWarning()
{
    static QtMessageHandler previous = nullptr;
    previous = qInstallMessageHandler(
        [](QtMsgType type, const QMessageLogContext &context, const QString &message) {
            if (!message.startsWith(u"Detected locale") || !message.contains(u"has switched to"))
                previous(type, context, message);
        });
}

} // namespace qd
