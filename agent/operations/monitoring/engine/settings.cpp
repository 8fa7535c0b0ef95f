// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/monitoring/engine/settings.h"

#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"
#include "shared/base/visible.h"
#include "shared/protocol/api/stored_record.h"

namespace qd::monitoring {

constexpr api::RecordFormat kSettingsFormat{"monitoring", 1, 4 * kMaxCaBytes};

QByteArray encodeSettings(const Settings &settings)
{
    if (settings.metrics.port == 0 && settings.logs.target.isEmpty())
        return {};
    return kSettingsFormat.encode(settings);
}

Result<Settings> decodeSettings(const QByteArray &stored)
{
    return stored.isEmpty() ? Settings() : kSettingsFormat.decode<Settings>(stored);
}

Result<LogTarget> parseLogTarget(const QString &text)
{
    using enum LogTarget::Kind;
    constexpr qsizetype kMaxTargetLength = 300;
    QD_TRY(require(text.size() <= kMaxTargetLength, "The log target exceeds 300 characters"));
    if (text == u"journal")
        return LogTarget{Journal, kHostJournalSocket, {}};
    if (matchesWhole(text, "journal:/[ -~]{1,106}")) // the size of a socket's address
        return LogTarget{Journal, text.section(u':', 1), {}};
    const QString what = QStringLiteral("Invalid log target \"%1\"").arg(visible(text));
    if (!matchesWhole(text, "(udp|tcp|tls)://[!-~]+"))
        return invalid(
            what +
            "; expected journal, journal:/SOCKET, or HOST[:PORT] after udp://, tcp:// or tls://");
    const auto kind = text.startsWith(u"udp") ? Udp : text.startsWith(u"tcp") ? Tcp : Tls;
    const auto server = parseHostPort(text.section("://", 1), kind == Tls ? 6514 : 514);
    if (!server)
        return fail(server.error().during(what));
    return LogTarget{kind, {}, *server};
}

} // namespace qd::monitoring
