// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/driver/cgroups/device_numbers.h"

#include <QFile>
#include <QFileInfo>
#include <QRegularExpression>
#include <sys/stat.h>
#include <sys/sysmacros.h>

namespace qd::units {

namespace {

QByteArray numbers(dev_t device)
{
    return QByteArray::number(major(device)) + ':' + QByteArray::number(minor(device));
}

/// A partition's disk: limits are kept by the whole one.
QByteArray wholeDisk(const QByteArray &numbers)
{
    const QString folder =
        QFileInfo(QStringLiteral("/sys/dev/block/") + QString::fromLatin1(numbers))
            .canonicalFilePath();
    QFile whole(folder + QStringLiteral("/../dev"));
    if (!QFile::exists(folder + QStringLiteral("/partition")) || !whole.open(QIODevice::ReadOnly))
        return numbers;
    return whole.readAll().trimmed();
}

QList<DeviceMatch> matchesByName(const QString &pattern, bool isBlock, const QByteArray &list)
{
    if (pattern == u"*")
        return {{isBlock, "*:*"}};
    bool isNumber = false;
    const uint number = pattern.toUInt(&isNumber);
    if (isNumber)
        return {{isBlock, QByteArray::number(number) + ":*"}};
    const QRegularExpression form(QRegularExpression::wildcardToRegularExpression(pattern));
    QList<DeviceMatch> out;
    bool inBlocks = false;
    for (const QByteArray &line : list.split('\n')) {
        if (line.endsWith(':')) {
            inBlocks = line.startsWith("Block");
            continue;
        }
        const QByteArray text = line.trimmed();
        const QString name = QString::fromUtf8(text.mid(text.indexOf(' ') + 1));
        const DeviceMatch match{isBlock, text.left(text.indexOf(' ')) + ":*"};
        const bool isKnown = std::any_of(out.begin(), out.end(), [&](const DeviceMatch &other) {
            return other.numbers == match.numbers;
        });
        if (inBlocks == isBlock && text.contains(' ') && !isKnown && form.match(name).hasMatch())
            out.append(match);
    }
    return out;
}

} // namespace

QByteArray diskNumbers(const QString &path)
{
    struct stat info {};
    if (stat(QFile::encodeName(path).constData(), &info) != 0)
        return {};
    const dev_t device = S_ISBLK(info.st_mode) ? info.st_rdev : info.st_dev;
    // A file system without a disk, such as one in memory, has numbers that mean nothing else.
    if ((!S_ISBLK(info.st_mode) && S_ISCHR(info.st_mode)) || major(device) == 0)
        return {};
    return wholeDisk(numbers(device));
}

QList<DeviceMatch> deviceMatches(const QString &device, const QByteArray &list)
{
    if (device.startsWith(u"char-"))
        return matchesByName(device.mid(5), false, list);
    if (device.startsWith(u"block-"))
        return matchesByName(device.mid(6), true, list);
    struct stat info {};
    if (stat(QFile::encodeName(device).constData(), &info) != 0 ||
        (!S_ISBLK(info.st_mode) && !S_ISCHR(info.st_mode)))
        return {};
    return {{S_ISBLK(info.st_mode), numbers(info.st_rdev)}};
}

} // namespace qd::units
