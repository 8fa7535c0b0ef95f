// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/nodeunits/unit_texts.h"

#include "shared/base/string_utils.h"
#include <QDir>
#include <QFileInfo>
#include <QTemporaryFile>
#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <sys/stat.h>
#include <unistd.h>

namespace qd::nodeunits {

namespace {

constexpr qint64 kMostBytes = 256 * 1024;

tl::unexpected<Error> cannot(const char *what, const QString &path, const QString &why)
{
    return fail(code::io, QStringLiteral("Cannot %1 %2: %3.").arg(QLatin1String(what), path, why));
}

Result<void> removeText(const QString &path)
{
    if (!QFile::exists(path))
        return {};
    QFile file(path);
    if (!file.remove())
        return cannot("remove", path, file.errorString());
    QDir().rmdir(QFileInfo(path).path()); // as far as nothing else is in it
    return {};
}

/// An edit must not make a private file readable.
bool applyPermissions(int file, const QString &replaced, bool isPrivate)
{
    struct stat before = {};
    if (::lstat(QFile::encodeName(replaced).constData(), &before) != 0 || !S_ISREG(before.st_mode))
        return ::fchmod(file, isPrivate ? 0600 : 0644) == 0;
    return ::fchown(file, before.st_uid, before.st_gid) == 0 &&
           ::fchmod(file, before.st_mode & 0777) == 0;
}

/// By another name first: who reads it sees the old text or the new one. A link is replaced, not
/// written through: what it leads to belongs to somebody else.
Result<void> replaceText(const QString &path, const QByteArray &bytes, bool isPrivate)
{
    const QString folder = QFileInfo(path).path();
    if (!QDir().mkpath(folder))
        return cannot("create the directory", folder, qt_error_string(errno));
    QTemporaryFile file(folder + QStringLiteral("/.#edit-XXXXXX"));
    if (!file.open() || file.write(bytes) != bytes.size() || !file.flush() ||
        fsync(file.handle()) != 0)
        return cannot("write", path, file.errorString());
    if (!applyPermissions(file.handle(), path, isPrivate))
        return cannot("set the permissions of", path, qt_error_string(errno));
    if (std::rename(QFile::encodeName(file.fileName()), QFile::encodeName(path)) != 0)
        return cannot("write", path, qt_error_string(errno));
    file.setAutoRemove(false);
    return {};
}

} // namespace

QString administratorsFolder(const QStringList &unitPath)
{
    const auto found = std::find_if(unitPath.begin(), unitPath.end(), [](const QString &folder) {
        const bool isEngines = folder.endsWith(QLatin1String(".control")) ||
                               folder.endsWith(QLatin1String(".attached"));
        return !isEngines && !folder.startsWith(QLatin1String("/run/"));
    });
    return found == unitPath.end() ? QString() : *found;
}

QString overridePath(const QString &folder, const QString &unit)
{
    return folder + u'/' + unit + QStringLiteral(".d/override.conf");
}

QString fullPath(const QString &folder, const QString &unit)
{
    return folder + u'/' + unit;
}

Result<UnitText> readText(const QString &path)
{
    QFile file(path);
    if (!file.exists())
        return UnitText{path, {}, {}};
    if (!file.open(QIODevice::ReadOnly))
        return cannot("read", path, file.errorString());
    const QByteArray bytes = file.read(kMostBytes + 1);
    if (bytes.size() > kMostBytes)
        return fail(code::limit, QStringLiteral("%1 is larger than 256 KiB.").arg(path));
    return UnitText{path, QString::fromUtf8(bytes), sha256Hex(bytes)};
}

Result<QList<UnitText>> readTexts(const QVariantMap &properties)
{
    QStringList paths{properties.value(QStringLiteral("FragmentPath")).toString()};
    paths += properties.value(QStringLiteral("DropInPaths")).toStringList();
    paths.removeAll(QString());
    QList<UnitText> out;
    for (const QString &path : std::as_const(paths)) {
        const auto text = readText(path);
        if (!text)
            return fail(text.error());
        out.append(*text);
    }
    return out;
}

Result<UnitText>
writeText(const QString &path, const QString &text, const QString &sum, bool isPrivate)
{
    if (QFileInfo(path).symLinkTarget() == QLatin1String("/dev/null"))
        return fail(code::conflict, QStringLiteral("%1 is masked: unmask it first.").arg(path));
    const auto now = readText(path);
    if (!now)
        return now;
    if (now->sum != sum)
        return fail(code::conflict, QStringLiteral("%1 was modified concurrently.").arg(path));
    const QByteArray bytes = text.toUtf8();
    if (bytes.size() > kMostBytes)
        return fail(
            code::limit, QStringLiteral("The unit file is too large; the limit is 256 KiB."));
    const auto done =
        text.trimmed().isEmpty() ? removeText(path) : replaceText(path, bytes, isPrivate);
    if (!done)
        return fail(done.error());
    return readText(path);
}

} // namespace qd::nodeunits
