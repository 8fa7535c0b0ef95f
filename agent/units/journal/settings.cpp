// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/journal/settings.h"

#include "shared/formats/unitfile/time_span.h"
#include "shared/formats/unitfile/unit_file.h"
#include "shared/formats/unitfile/values.h"

#include "shared/os/files.h"
#include <QDir>
#include <QMap>
#include <algorithm>

namespace qd::journal {

namespace {

constexpr qint64 kMostBytes = 1024 * 1024; ///< of a file

std::optional<quint64> sizeOf(const QString &text)
{
    return unitfile::parseSize(text, 1024);
}

std::optional<quint64> spanOf(const QString &text)
{
    const auto span = unitfile::parseTimeSpan(text);
    return span == unitfile::kInfinity ? std::optional<quint64>(0) : span;
}

std::optional<quint64> numberOf(const QString &text)
{
    bool isNumber = false;
    const quint64 number = text.toULongLong(&isNumber);
    return isNumber ? std::optional(number) : std::nullopt;
}

std::optional<quint64> levelOf(const QString &text)
{
    static const QStringList names{QStringLiteral("emerg"),   QStringLiteral("alert"),
                                   QStringLiteral("crit"),    QStringLiteral("err"),
                                   QStringLiteral("warning"), QStringLiteral("notice"),
                                   QStringLiteral("info"),    QStringLiteral("debug")};
    if (const qsizetype level = names.indexOf(text); level >= 0)
        return quint64(level);
    const auto number = numberOf(text);
    return number && *number < quint64(names.size()) ? number : std::nullopt;
}

template <class T>
void take(T &into, std::optional<quint64> value)
{
    if (value)
        into = T(*value);
}

void takeOption(Settings &out, const QString &name, const QString &value)
{
    if (name == u"SystemMaxUse")
        take(out.maxUse, sizeOf(value));
    else if (name == u"SystemKeepFree")
        take(out.keepFree, sizeOf(value));
    else if (name == u"SystemMaxFileSize")
        take(out.maxFile, sizeOf(value));
    else if (name == u"SystemMaxFiles")
        take(out.maxFiles, numberOf(value));
    else if (name == u"MaxRetentionSec")
        take(out.retentionUs, spanOf(value));
    else if (name == u"MaxFileSec")
        take(out.maxFileUs, spanOf(value));
    else if (name == u"SyncIntervalSec")
        take(out.syncUs, spanOf(value));
    else if (name == u"MaxLevelStore")
        take(out.maxLevel, levelOf(value));
    else if (name == u"RateLimitIntervalSec" || name == u"RateLimitInterval")
        take(out.rate.intervalUs, spanOf(value));
    else if (name == u"RateLimitBurst")
        take(out.rate.burst, numberOf(value));
}

} // namespace

Settings readSettings(const QByteArrayList &texts)
{
    Settings out;
    for (const QByteArray &text : texts) {
        for (const unitfile::Option &option : unitfile::parse(text).options) {
            if (option.section == u"Journal")
                takeOption(out, option.name, option.value);
        }
    }
    return out;
}

QStringList configFolders()
{
    return {
        QStringLiteral("/etc/systemd"), QStringLiteral("/run/systemd"),
        QStringLiteral("/usr/local/lib/systemd"), QStringLiteral("/usr/lib/systemd")};
}

QByteArrayList settingsTexts(const QStringList &folders, const QString &file)
{
    QMap<QString, QString> dropIns;
    for (const QString &folder : folders) {
        const QDir own(folder + u'/' + file + QStringLiteral(".d"));
        for (const QString &name : own.entryList({QStringLiteral("*.conf")}, QDir::Files)) {
            if (!dropIns.contains(name))
                dropIns.insert(name, own.filePath(name));
        }
    }
    QByteArrayList out{readOrEmpty(folders.value(0) + u'/' + file, kMostBytes)};
    for (const QString &path : std::as_const(dropIns))
        out.append(readOrEmpty(path, kMostBytes));
    return out;
}

} // namespace qd::journal
