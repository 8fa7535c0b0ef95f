// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/reconnect/hints.h"

#include "shared/base/invalid.h"
#include "shared/os/files.h"
#include "shared/os/replace_file.h"

#include <QDateTime>
#include <QHostAddress>

namespace qd::reconnect {
namespace {

constexpr qint64 kHintSeconds = 600;
constexpr QLatin1String kHintFile("/reconnect");

} // namespace

Result<void> saveHints(const node::NodePaths &paths, const QStringList &addresses)
{
    const auto isIp = [](const QString &text) { return !QHostAddress(text).isNull(); };
    if (addresses.size() > kMaxHints || !std::ranges::all_of(addresses, isIp))
        return invalid(QStringLiteral("expected at most %1 IP addresses").arg(kMaxHints));
    QD_TRY(makeDirectory(paths.run, 0755));
    return replaceFile(paths.run + kHintFile, addresses.join(u'\n').toLatin1(), 0600);
}

QStringList loadHints(const node::NodePaths &paths)
{
    const QString path = paths.run + kHintFile;
    if (QFileInfo(path).lastModified().secsTo(QDateTime::currentDateTimeUtc()) > kHintSeconds)
        return {};
    return QString::fromLatin1(readOrEmpty(path))
        .split(u'\n', Qt::SkipEmptyParts)
        .mid(0, kMaxHints);
}

} // namespace qd::reconnect
